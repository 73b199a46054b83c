#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs every kith and kithd command that a string in the sources suggests.

The scenes provoke messages from real daemons and paste the suggested commands into a shell.
Hosts have the README's ten-year certificates, and effects.py checks each pasted change for side effects.
Any suggestion that no scene pasted is then run as it stands if it only reads; otherwise the test fails.
To cover a new one, follow it in a scene and claim that the trouble ends, or give a reason in UNPROVOKED.
If the text merely names a verb, add it to MENTIONS.
System commands such as systemctl are never run.
"""

import contextlib
import json
import os
import re
import shlex
import subprocess
import tempfile
import time
from pathlib import Path

from harness import PATIENCE_S, Process, check, end_all, finish, listen, until
from effects import audit, facts, side_effects

BUILD = Path(os.environ["top_builddir"]).resolve()
SOURCES = Path(os.environ["top_srcdir"]).resolve() / "src"
SYSTEM_TESTS = SOURCES.parent / "tests/system"
VERBS = {v["name"]: v for v in json.loads(subprocess.check_output([BUILD / "kith", "help", "-j"]))["verbs"]}
# Prose in which "kith" does not begin a command to run.
MENTIONS = re.compile(
    r"-u kithd|kith (admit or kith )?(admit|ticket) printed|that kith join is|for kith run\."
    r"|kith why shows the evidence|upgrade kith on"
    r"|kith (alone|cluster|compared|does|nor|is built|is wrong|or the|stand|that|understands)\b")
# Suggestions whose situation is slow to reach: the test that runs each, and a line of that test.
# Of these tests, only advice.py looks for side effects.
ELSEWHERE = {
    "kith key copy FILE%s": ("admission/keys.sh", "key copy - --authority"),
    "kith containers": ("containers/containers.py", '"containers"'),
    "kith proxy": ("proxy/proxy.py", '"proxy"'),
    "kith undrain --wait": ("services/evidence.sh", "undrain --wait"),
    "kith renew --all": ("manual/advice.py", '"kith renew --all"'),
    "kith renew ID --from-log": ("admission/widening.py", '["id"], "--from-log"'),
    "kith renew ID --trust-renewer": ("admission/widening.py", '"--trust-renewer", "--quiet"'),
    "kith renew --auto": ("admission/long_renewal.py", '"renew", "--auto"'),
    "kith authority renewer web-1": ("manual/procedures.py", '"authority", "renewer", host.name'),
    **dict.fromkeys(("kith renew --install FILE", "kith renew --install -"),
                    ("admission/renewal.py", '"renew", "--install", "-"')),
    **dict.fromkeys(("kith authority renewer", "kith authority renewer%s", "kith authority renewer >FILE"),
                    ("admission/renewal.py", '"authority", "renewer"')),
    **dict.fromkeys(("kith authority pool", "kith authority pool NAME --max N"),
                    ("admission/pools.py", '"authority", "pool", "web"')),
    "kith renew --install %s": ("admission/pools.py", '"renew", "--install", "web.pool"'),
    "kith ticket --authority %s": ("admission/pools.py", '"ticket", "-a", "web.pool"'),
    "kith join --force FILE": ("admission/pools.py", 'install(short, "--force")'),
    "kith renew HOST --service NAME": ("services/case_withheld.py", 'renew("--service", "conf"'),
    "kith renew HOST --external": ("services/case_withheld.py", 'renew("--external")'),
    **dict.fromkeys(("kith admit NAME%s --ssh root@NAME", "kith remote --json --sudo %s%s",
                     "kith admit NAME --ssh root@NAME"),
                    ("admission/case_ssh.py", "kith admit one --ssh root@one --zone a --renewer")),
    **dict.fromkeys(("kith admit NAME%s", "kith start -"),
                    ("manual/case_user.py", 'printed(created, "each other host")')),
    "kith authority seeds ADDR": ("admission/case_ssh.py", "kith authority seeds {lab"),
    "kith authority seeds --mesh partial%s": ("mesh/hubs.py", '"--mesh", "partial", "-a", copy'),
    "kith authority seeds --mesh partial": ("mesh/case_conversion.py", "*CURE.split()[1:]"),
    "kith key rotate": ("admission/rotation.py", '"key", "rotate"'),
    "kith key rotate --grace 0": ("admission/rotation.py", '"--grace", "0"'),
    "kith renew --all --within 30": ("manual/advice.py", '"kith renew --all --within 30"'),
    "kith renew --all --within 90": ("manual/advice.py", '"kith renew --all --within 90"'),
    "kith key copy THIS.authority --authority OTHER": ("admission/rotation.py", '"copy", "prod.auth'),
    "kith authority pool NAME": ("admission/rotation.py", '"authority", "pool"'),
    "kith help %s SUBCOMMAND": ("admission/slips.py", '"help", name, sub'),
    **dict.fromkeys(("kith promote ID", "kith promote%s"), ("services/roles.py", "d.kith(*suggested)")),
    "kith register --file": ("services/dead_servers.py", '["--file", "api.json"]'),
    "kith run -S": ("process/commands.py", "the hint's nested commands"),
    "kith release NODE": ("membership/flap.sh", 'ask a release "$suggested"'),
    "kith release %s": ("membership/flap.sh", 'ask a release "$suggested"'),
    "kith --socket %s why": ("../cli/demo.sh", "why b"),
}
# Changes that a scene types itself, and the reason why no scene pastes them from a message.
UNPROVOKED = {
    **dict.fromkeys(("kith init --identity", "kith key new", "kith key new >FILE"), "it creates a key"),
    **dict.fromkeys(("kith admit NAME", "kith admit %s", "kith admit NAME --seed ADDR", "kith ticket",
                     "kith ticket --max NUMBER", "kith authority vouch NAME"),
                    "it signs for a new key, with options that the operator supplies"),
    **dict.fromkeys(("kith renew db-1 --file", "kith join -"), "it is an example in the help"),
    "kith renew NODE": "only a foreign client gets that refusal; advice.py checks the command's dates",
    "kith renew %s": "it begins a longer hint, which the scene rights pastes",
    "kith tag unset --persist KEY": "it removes only the tag that the operator chooses",
}
PLACEHOLDER = r"%[-.*\d]*l*[sud]|\b[A-Z]{2,}\b"
WORD = re.compile(r"\s+((?:'[^']*'|\\'|[^\s,;()'?&|])+)")
READS = re.compile(r"kithd --(check|help|print-config|version)$|kith (config|completion|help|issued|version"
                   r"|check$|\w+ list$)")
succeeded, pasted = [], []


def only_reads(command):
    verb = re.sub(r" --socket \S+", "", command).split()[1].split("%")[0]
    return bool(READS.match(command)) or VERBS.get(verb, {}).get("group") in ("look", "test")


def command_at(text):
    """Returns the command that the text starts with, without the prose after it."""
    words = [re.match(r"\w+", text)[0]]
    verb, valued, operands = None, {"--socket", "--state", "-c", "-o", ">"}, []
    at = len(words[0])
    while match := WORD.match(text, at):
        word = match[1].rstrip(".:")
        if words[-1] in valued or re.match(r"[-%>']|\./", word):
            pass
        elif verb is None and words[0] == "kith":
            verb = VERBS.get(word.split("%")[0], {"flags": [], "args": ""})
            valued |= {"--" + flag["name"] for flag in verb["flags"] if flag["value"]}
            operands = {"help": VERBS, "wait": ["ready"]}.get(word, re.findall("[a-z]+", verb["args"]))
        elif not (word.split("%")[0] in operands or re.search(r"[A-Z]{2}|[-=/\d]|\.\w", word)):
            break
        words.append(word)
        at = match.end()
        if word != match[1] or (text.startswith(("\n", "  "), at) and word not in valued):
            break
    return " ".join(words)


def commands_in(text):
    text = MENTIONS.sub("", text)
    return [command_at(text[m.start():]) for m in re.finditer(r"(?<![\w/.-])(kith [a-z-]|kithd -)", text)]


def suggestions_in(source):
    """Yields the commands in the strings of C source. A trailing blank stands for an appended operand."""
    literal = r'"(?:\\.|[^"\\])*"'
    tokens = rf"/\*.*?\*/|'(?:\\.|[^'\\])+'|((?:{literal}\s*)+)"
    for strings in re.findall(tokens, source.replace("\\\n", ""), re.S):
        text = "".join(s[1:-1] for s in re.findall(literal, strings)).replace("\\n", "\n")
        yield from commands_in(re.sub(r" \Z", " %s", text))


def has_run(suggestion, commands=succeeded):
    """Returns whether one of the commands had the suggestion's words, with its placeholders filled."""
    value = r"(?:-- )?(?:'[^']*'|\\'|[^\s'\\])+"
    parts = re.split(f"({PLACEHOLDER})", suggestion.split(" >")[0])
    for i in range(1, len(parts), 2):
        parts[i] = ".*" if parts[i - 1][-1:] not in (" ", ":") else "(?!--\\w)" + value
    pattern = "".join(part if i % 2 else re.escape(part) for i, part in enumerate(parts))
    return any(re.fullmatch(pattern, command.split(" >")[0]) for command in commands)


class Host:
    """A state directory and a control socket. Its commands get these in place of the system's."""

    observer = None  # the host in whose view a pasted command must have no side effect

    def __init__(self, state):
        self.state = state
        self.config = Path(f"{state}.conf").resolve()
        self.config.touch()
        self.log = Path(f"{state}.log").resolve()
        self.socket = Path(f"{state}.sock").resolve()
        self.env = dict(os.environ, KITH_SOCKET=str(self.socket))

    def run(self, command, codes=(0,)):
        has_state = re.match(r"kith (init|key|join (?!127))", command)
        line = command + (f" --state {shlex.quote(self.state)}" if has_state else "")
        done = subprocess.run(line, shell=True, env=self.env, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, timeout=PATIENCE_S)
        assert done.returncode in codes, f"{line}: exit {done.returncode}\n{done.stderr}"
        if done.returncode == 0:
            succeeded.append(command.split(" <")[0])
        return done.stdout + done.stderr

    def refused(self, command):
        return self.run(command, range(1, 79))

    def follow(self, output, start, then="", **values):
        command = suggested(output, start, **values)
        words = shlex.split(command)
        with contextlib.nullcontext() if only_reads(command) else audit(Host.observer.env, words):
            said = self.run(command + then)
        succeeded.append(command)
        pasted.append(command)
        return said

    def spawn(self, line):
        with self.log.open("w") as log:
            self.process = Process("exec " + line, shell=True, env=self.env, stdout=log, stderr=log)

    def start(self, command=None):
        command = command or f"kithd --state {shlex.quote(self.state)}"
        options = ["--socket", str(self.socket), "--log", "text", "-o", "network.listen=127.0.0.1:0",
                   "-o", "dns.listen=", "-o", "timing.profile=local", "-o", "timing.probe-interval=200ms",
                   "-o", "timing.probe-timeout=50ms", "-o", "timing.relay-timeout=100ms"]
        self.spawn(command + " " + shlex.join(options + ["-c", str(self.config)] * (" -c " not in command)))
        until(lambda: "node.started" in self.log.read_text() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log.read_text()
        self.addr = re.search(r"daemon\.start .* addr=(\S+)", self.log.read_text())[1]
        succeeded.append(command)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def sees(self, name, state):
        until(lambda: name in self.run(f"kith members -p {name} state={state} -q", (0, 1)))

    def why(self, name):
        return json.loads(self.run(f"kith why {name} -j"))


def suggested(output, start, **values):
    """Returns the output's first command that begins with `start`, with values for its placeholders."""
    found = [command for command in commands_in(output) if command.startswith(start)]
    assert found, f"'{start}' is not suggested in:\n{output}"
    return re.sub(r"\b[A-Z]{2,}\b", lambda m: values.get(m[0], m[0]), found[0])


def admitted(first, name, state=None, options=""):
    host = Host(state or name)
    first.run(f"kith admit {name} {options} --seed {first.addr} >new.join")
    host.start(suggested(host.run("kith join new.join"), "kithd"))
    return host


def first_steps(first):
    Path("word").write_text("correct horse\n")
    out = first.run("kith init prod --name h1 --seed 127.0.0.1:1")
    first.start(suggested(out, "kithd"))
    first.run("kith key rotate")
    first.run("kith register bystander:81 --check-ttl 1h && kith check bystander pass")
    first.run("kith admit h2 >h2.join")
    first.run(f"kith admit h6 --seed {first.addr} >h6.join")
    second = Host("h2's state")
    second.run("kith join h2.join")
    second.start(suggested(second.run("kith join h2.join --config 'my etc'"), "kithd -c"))
    second.follow(second.run(f"kith join {first.addr}"), "kith members")
    check("the next steps of init and join form a cluster", "h2" in first.run("kith ping h2"))
    second.follow(first.refused("kith forget h2"), "kith leave")

    out = Host("other").run("kith init other --name h9 --seed 127.0.0.1:1 -a 'my etc/other'")
    first.run(suggested(out, "kith admit", NAME="h8").replace("--ssh root@h8", ">h8.join"))
    check("they name an authority that is elsewhere", "cluster = other" in Path("h8.join").read_text())
    os.chmod("my etc/other", 0o604)
    first.run(re.search("chmod[^;]*", first.refused("kith admit h7 -a 'my etc/other'"))[0])
    first.follow(out, "kith key passphrase", " --new word")  # there is no terminal to prompt on

    third = Host("h3")
    first.follow(third.run("kith init --identity"), "kith admit", " >h3.join", NAME="h3")
    check("a host joins with its own identity", "is h3" in third.run("kith join - <h3.join"))
    out = first.refused("cd h3 && kith admit h4")  # the options replace this machine's name and routes
    Host("h5").follow(out, "kith init", " --name h5 --seed 127.0.0.1:1", CLUSTER="fresh")
    os.remove("fresh.authority")


def services(first):
    first.follow(first.run("kith help"), "kith register")
    first.run("kith deregister web")
    for name in ("web-1", "it's mine", "-x"):
        word = shlex.quote(name)
        undo = first.run(f"kith register web:80 --id={word}")
        first.follow(first.run(f"kith drain -- {word}"), "kith undrain")
        first.follow(undo, "kith deregister")
        first.run(f"kith register web:80 --id={word}")
        first.follow(first.refused(f"kith run --service web:{listen(21080)} --id={word} true"),
                     "kith deregister")
        undo = first.run(f"kith tag set -- {word}=1")
        first.follow(first.run(f"kith tag set -- {word}=2"), "kith tag set")
        first.follow(undo, "kith tag unset")
        check(f"undo commands quote {name}", first.why("h1")["member"]["tags"] == {})
    first.config.write_text("[service.db-1]\nport = x\n")
    command = suggested(first.refused("kith reload"), "kith config check")
    check("a failed reload suggests checking its own file", "h1.conf:2" in first.refused(command))
    command = suggested(first.refused("kith status"), "kith config check")
    elsewhere = f"cd / && KITH_SOCKET={first.socket}.none {command}"
    check("so does the status, for any directory and socket", "h1.conf:2" in first.refused(elsewhere))
    check("a plain check reads the daemon's file", "h1.conf:2" in first.refused("kith config check"))
    first.config.write_text("[service.db-1]\nport = 1\n")
    check("the corrected file passes that command", "is valid" in first.run(elsewhere))
    check("a named file is checked with the running daemon's identity",
          "is valid" in first.run(f"cd / && kith config check -c {first.config}"))
    first.run("kith reload")
    first.run("kith register web:80 --check-ttl 30s")
    first.follow(first.refused("kith check web good"), "kith check", ID="web")
    first.follow(first.refused("kith deregister db-1"), "kith drain")
    check("the suggested drain spares other services", "web" in first.run("kith services"))
    until(lambda: "drained on h1" in first.run("kith status", (0, 1)))
    check("the status of a drained service leads to its return", "no longer drained" in first.follow(
        first.run("kith status", (0, 1)), "kith undrain ID", ID="db-1"))
    first.run("kith override db-1 --weight 2")
    check("the status leads to the overrides",
          "db-1" in first.follow(first.run("kith status", (0, 1)), "kith override"))
    first.run("kith override db-1 --reset")
    first.follow(first.refused("kith pick x"), "kith pick", KEY="x")
    first.follow(first.run("kith drain"), "kith undrain")
    first.run("kith tag set --persist rack=4")
    first.run("kith tag unset --persist rack")
    first.run("kith deregister web")
    Path("api.json").write_text('{"service": {"name": "api"}}')
    Path("api.hcl").write_text('service { name = "api" }')
    first.follow(first.refused("kith register api.hcl"), "kith register")
    first.follow(first.refused("kith register api.json"), "kith register")
    first.run("kith deregister api")
    first.follow(first.refused("kith run true"), "kith run", COMMAND="true")
    Path("web").symlink_to("/bin/true")
    first.follow(first.run("kith help run"), "kith run --service")


def keys(first):
    old = first.run("kith key list -p").split()[0]
    host = Host("h3")
    out = host.follow(host.run("kith key new >new.key"), "kith key add", FILE="new.key")
    host.follow(host.follow(out, "kith key add --first", FILE="new.key"), "kith key drop", OLD=old)
    check("the next steps rotate the key", old not in host.run("kith key list"))
    new = host.run("kith key add new.key -a prod.authority").splitlines()[-1].split()[0]
    host.follow(host.run(f"kith key drop {new} -a prod.authority"), "kith key add", FILE="new.key")
    check("undo changes the same file", new in host.run("kith key list -a prod.authority"))


def tickets(first):
    first.run("kith ticket >any.join")
    first.run("kith ticket --max 2 >any.join")
    made = first.run(f"kith ticket --ttl 1h --name 'job-*' --service web --seed {first.addr} >job.join")
    ticket = suggested(made, "kith revoke").split()[-1]
    warning = f"out of ticket {ticket}"
    Host("job-0").follow(made, "kith join", FILE="job.join")
    jobs = [Host(f"job-{i}") for i in (1, 2, 3)]
    for job in jobs:
        job.run(f"kith join --ticket job.join --name {job.state}")
        job.start()
        first.sees(job.state, "alive")
    before = first.why("job-1")["member"]["certificate"]
    first.run("kith renew --all --within 30")
    check("renew --all skips a ticket's hosts", first.why("job-1")["member"]["certificate"] == before)
    out = jobs[0].refused("kith register db:80")
    check("the hint to renew mentions the ticket", "from its ticket" in out)
    renewed = first.follow(out, "kith renew", " -q")
    check("renew warns, even with -q", warning in renewed)
    jobs[0].run("kith register db:80")
    check("an ordinary renewal does not", "ticket" not in first.run("kith renew job-1"))
    check("JSON names the ticket", f'"former_ticket":"{ticket}"' in first.run("kith renew job-2 -j"))

    last = jobs[2]
    check("renew --file warns", warning in first.run("kith renew job-3 --file --service 'db' >job-3.join"))
    status = last.run("kith status", (0, 1))
    check("the next ticket keeps the name",
          "job-3 is already a member" in last.follow(status, "kith join", FILE="job.join"))
    last.kill()
    out = first.follow(last.run("kith init --identity"), "kith admit", " >job-3.join", NAME="job-3")
    check("admit --key mentions tickets", "ticket's expiry" in out)
    check("join warns", warning in last.follow(out, "kith join", FILE="job-3.join"))

    first.follow(made, "kith revoke")
    until(lambda: first.why("job-3")["verdict"] == "revoked")
    check("a renewed host outlives its ticket", first.why("job-1")["verdict"] != "revoked")
    first.follow(renewed, "kith revoke")
    check("the warning's command expels it", jobs[0].process.wait(PATIENCE_S) == 78)
    first.follow(first.run("kith ticket -a ./prod.authority >any.join"), "kith revoke --authority")
    last.start()
    last.run(f"kith join {first.addr}")
    until(lambda: first.why("job-3")["verdict"] != "revoked")


def reinstall(first):
    old = admitted(first, "db-1", "old")
    first.sees("db-1", "alive")
    old_id = first.why("db-1")["member"]["id"]
    first.run("kith renew --all")
    first.run("kith renew db-1 --file >db-1.join")
    old.kill()
    admitted(first, "db-1")
    first.sees("db-1", "failed")
    first.sees("db-1", "alive")
    check("status names the replaced member", f"kith forget {old_id}" in first.run("kith status"))
    out = first.run(f"kith why {old_id}")
    check("why explains the failed namesake",
          "db-1 is failed" in out and f"kith forget {old_id} --everywhere" in out)
    check("why lists it beside the live one", f"kith why {old_id}" in first.run("kith why db-1"))
    note = first.run("kith status")
    first.follow(out.replace(old_id, "db-1"), "kith forget")
    why = first.why("db-1")
    check("forget picks it by name", "namesakes" not in why and why["member"]["id"] != old_id)
    out = first.follow(note, "kith revoke")
    check("the note's command revokes the former host", first.why(old_id)["verdict"] == "revoked")
    check("and no advice expels the new one", f"kith revoke {why['member']['id']}" not in out, out)
    key = first.run("kith key list -p")
    out = first.follow(out, "kith key rotate")
    check("the advised rotation replaces the key", first.run("kith key list -p") != key)
    first.follow(out, "kith key rotate --end-grace")
    first.run("kith key rotate")


def rights(first):
    host = admitted(first, "db-9", options="--service 'db-*' --no-events")
    first.sees("db-9", "alive")
    for command in ("kith register cache:6379",
                    f"kith register db-far:1 --external --addr 127.0.0.7 --check-tcp {first.addr}"):
        first.follow(host.refused(command), "kith renew")
        check(f"the advised renewal allows {command}", "registered" in host.run(command))
    host.run("kith leave")
    host.process.wait(PATIENCE_S)
    host.config.write_text("[service.queue]\nport = 1\n")
    command = f"kithd --state db-9 -c {host.config} --check"
    out = host.refused(command)
    first.follow(out, "kith renew", " >db-9.join")
    host.follow(out, "kith join", FILE="db-9.join")  # it refuses a shorter certificate
    check("the advised file allows a configured service", "does not allow" not in host.run(command))
    first.follow(first.refused("kith renew nobody"), "kith renew", " >db-9.join", NAME="db-9")
    first.run("kith revoke db-9")


def harm(first):
    for command, effect in (("kith renew h1 --days 9", "lifetime"), ("kith renew h1 --no-events", "rights"),
                            ("kith key rotate --grace 30d", "grace"),
                            ("kith register bystander:81", "check"), ("kith drain", "answer")):
        before = facts(first.env)
        first.run(command)
        found = side_effects(command.split(), before, facts(first.env))
        check(f"the side effect of {command} would be noticed", f"{effect} of" in str(found), found)


def leaving(first):
    host = admitted(first, "gone", os.path.abspath("gone's state"))
    first.sees("gone", "alive")
    out = host.run("kith leave")
    host.process.wait(PATIENCE_S)
    host.start()
    host.follow(out, "kith leave --permanent")
    host.process.wait(PATIENCE_S)
    host.follow(host.refused(f"kithd --state {shlex.quote(host.state)} --check"), "kith leave --undo")
    host.start()
    check("the refusal's command lets a host rejoin", "gone" in host.run("kith members"))
    out = first.run(f"kith --socket {shlex.quote(str(host.socket))} leave")
    host.process.wait(PATIENCE_S)
    first.run(out.partition("To prevent that: ")[2].strip())
    check("the advice of leave marks the stopped member that was named",
          os.path.exists(os.path.join(host.state, "left-permanently")) and
          not os.path.exists(os.path.join(first.state, "left-permanently")))
    host.run(f"kith leave --undo --state {shlex.quote(host.state)}")
    host.start()
    host.run("kith leave")


def authorities(first):
    first.follow(first.refused("kith authority vouch Site_B"), "kith authority vouch")
    out = first.refused("kith authority vouch site-b --days 1 -a prod.authority")
    first.follow(out, "kith authority retire")
    listed = json.loads(first.run("kith authority list -j"))["authorities"]
    check("the hint retires the delegate, not the signer",
          [a["kind"] for a in listed if a["retired"] and a["kind"] != "ticket"] == ["authority"])
    os.remove("site-b.authority")
    made = first.run("kith authority vouch site-c")
    first.follow(made, "kith admit", NAME="c1")
    out = first.refused("kith ticket -a site-c.authority")
    os.remove("site-c.authority")
    site = re.search(r"authority (\w{32})", made)[1]
    first.follow(first.refused(f"kith revoke {site}"), "kith authority retire", ID=site)
    first.follow(out, "kith authority vouch", NAME="new")
    out = first.refused("kith authority retire --heir new.authority -a prod.authority")
    first.follow(out, "kith renew", NODE="db-1", FILE="new.authority")
    first.run("kith ticket --external -a prod.authority >external.join")
    out = first.refused("kith authority retire --heir new.authority -a prod.authority")
    check("the hint names what the heir lacks", "falls short in --external" in out)
    first.follow(out, "kith authority vouch", NAME="new", FILE="prod.authority")
    out = first.refused("kith authority vouch new --name nobody -a prod.authority")
    check("a narrower scope names the host that it would expel", "would expel db-1" in out)
    first.run("kith authority vouch new --name nobody -a prod.authority --expel")
    until(lambda: first.why("db-1")["verdict"] == "revoked")
    check("why explains a narrowed scope", first.why("db-1")["revoked"]["cause"] == "scope")
    os.remove("new.authority")


def chaos(first):
    refusal = first.refused("kith chaos cut")
    first.config.write_text(first.config.read_text() + "\n[chaos]\nallow = yes\n")
    first.follow(refusal, "kith reload")
    first.follow(first.run("kith chaos delay 1ms"), "kith chaos")


def development(first):
    one, two = Host("dev-1"), Host("dev-2")
    one.spawn("kithd --dev")
    until(lambda: "production" in one.log.read_text() and "node.started" in one.log.read_text())
    out = one.log.read_text()
    status = suggested(out, "kith --socket")
    succeeded.append("kithd --dev")
    one.env["KITH_SOCKET"] = re.search(r"KITH_SOCKET=(\S+)", out)[1]
    one.follow(out, "kith register")
    one.follow(out, "kith admit")
    two.spawn(suggested(out, "kithd --dev"))
    until(lambda: "2 alive" in one.run(status, (0, 1)))
    succeeded.append(suggested(out, "kithd --dev"))


def run_unaided(first, suggestion):
    """Runs a command that needs no scene. Returns whether it worked."""
    command = suggestion.split(" >")[0]
    if re.search(PLACEHOLDER, command):
        return False
    verb = command.split()[1]
    if verb == "watch":  # runs until it is stopped
        watcher = Host("watcher")
        watcher.env = first.env
        watcher.spawn(command)
        peer = admitted(first, f"peer-{len(succeeded)}")

        def has_output():
            peer.run(f"kith tag set at={time.time()} && kith register web:80 && kith deregister web")
            return watcher.log.read_text()
        until(has_output)
        return not watcher.log.read_text().startswith("kith:") and watcher.process.poll() is None
    if not only_reads(command):
        return False
    first.run(command.replace("kithd", '"$KITHD"', 1), (0, 1))
    return True


def coverage(first):
    # Stands in for a host whose kith.conf and state directory are in the default places.
    Path("kithd").write_text('#!/bin/sh\nexec kithd -c h1.conf --state h1 "$@"\n')
    os.chmod("kithd", 0o700)
    first.env["KITHD"] = os.path.abspath("kithd")
    found = {suggestion: path.relative_to(SOURCES) for path in sorted(SOURCES.rglob("*.[ch]"))
             for suggestion in suggestions_in(path.read_text())}
    check("the sources suggest commands", len(found) > 50)
    for suggestion, path in sorted(found.items(), key=lambda item: bool(re.search(PLACEHOLDER, item[0]))):
        if suggestion in ELSEWHERE:
            test, evidence = ELSEWHERE[suggestion]
            check(f"{path}: {suggestion} is run by {test}", evidence in (SYSTEM_TESTS / test).read_text())
        elif only_reads(suggestion) or suggestion.startswith("kithd") or suggestion in UNPROVOKED:
            check(f"{path}: {suggestion}", has_run(suggestion) or run_unaided(first, suggestion))
        else:
            check(f"{path}: {suggestion} is pasted from a message", has_run(suggestion, pasted))
    check("each reason has a suggestion", set(UNPROVOKED) <= set(found), set(UNPROVOKED) - set(found))
    for wrong in ("kith forget", "kith expel NODE", "kith renew NODE --now", "kith admit --key"):
        new = list(suggestions_in(f'f("try: {wrong[:3]}" "{wrong[3:]}; or wait");'))
        check(f"'{wrong}' would be noticed", new == [wrong] and not has_run(wrong)
              and not run_unaided(first, wrong))


def main():
    with tempfile.TemporaryDirectory(prefix="kith-test.") as tmp:
        os.chdir(tmp)
        os.environ.update(PATH=f"{BUILD}:{os.environ['PATH']}", TMPDIR=tmp)
        os.environ.pop("NOTIFY_SOCKET", None)
        first = Host.observer = Host("h1")
        try:
            for scene in (first_steps, rights, chaos, services, keys, tickets, reinstall, leaving,
                          authorities, development):
                scene(first)
            coverage(first)
            harm(first)
        finally:
            end_all()
    finish()


if __name__ == "__main__":
    main()
