#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Real clients of Consul against kithd, configured as kith-consul(7) says.

A story whose program is missing is skipped. No packet leaves the lab's namespaces.
"""

import contextlib
import difflib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import harness  # noqa: F401
from clients import recipe
from consul_pair import CONSUL_PORT, KITH_PORT, NO_UPDATE_CHECK, ask, start_consul
from consul_templates import FIRST, STEPS, template
from lab import BOUND_S, KITH, becomes_true, check, run, say, scene, skip, wait_for

TESTS = pathlib.Path(__file__).resolve().parents[2]
PROXY_PORT, NOMAD_PORT, PROMETHEUS_PORT, VAULT_PORT = 8000, 4646, 9090, 8200
WEB = """
import http.server, socketserver, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(sys.argv[1].encode())
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
"""
# Works like consul-template: it renders each answer to a blocking query, and retries after an error.
TEMPLATE = """
import json, sys, time, urllib.error, urllib.request
index = 0
while True:
    try:
        with urllib.request.urlopen(f"{sys.argv[1]}/v1/health/service/web?passing&index={index}") as reply:
            index = reply.headers["X-Consul-Index"]
            print("upstream", *sorted(entry["Node"]["Node"] for entry in json.load(reply)), flush=True)
    except urllib.error.HTTPError as error:
        print("error", error.read().decode(), flush=True)
    except OSError:
        time.sleep(0.01)
"""
# It runs without root, so that it mounts nothing and leaves the machine's control groups alone.
NOMAD = ["unshare", "--map-user=1000", "--map-group=1000", "--pid", "--fork", "--kill-child",
         "--mount-proc", "nomad"]
NOMAD_CONF = """
disable_update_check = true
log_level = "trace"
client {
  network_interface = "kith0"
  cpu_total_compute = 1000
  options = {
    "fingerprint.denylist" = "env_aws,env_azure,env_gce,env_digitalocean,vault"
    "driver.allowlist" = "raw_exec"
  }
}
"""


def has(program, source):
    if shutil.which(program) is None:
        skip(f"{program} works with kithd", f"{program} is not on the PATH ({source})")
    return shutil.which(program) is not None


def write(lab, name, text):
    path = pathlib.Path(lab.directory.name, name)
    path.write_text(text)
    return path


@contextlib.contextmanager
def running(lab, host, name, *command):
    """Yields the path of the program's log."""
    path = write(lab, f"{name}.{host.name}.log", "")
    with open(path, "ab") as log:
        process = host.spawn(*command, stdout=log, stderr=log, cwd=lab.directory.name, env=NO_UPDATE_CHECK)
    try:
        yield path
    finally:
        process.kill()
        process.wait()


def get(host, path):
    return ask(host, KITH_PORT, "GET", "/v1/" + path).body


def put(host, path, body=None):
    return ask(host, KITH_PORT, "PUT", "/v1/agent/" + path, body)


def addresses(host, name):
    return {entry["Service"]["Address"] for entry in get(host, f"health/service/{name}?passing")}


def own_names(lab):
    """Replays the address that Spring Cloud Consul and Steeltoe register by default."""
    viewer, owner = lab.hosts[:2]
    files = [write(lab, "hosts", "127.0.1.1 box.example.org box\n192.0.2.7 box.example.net\n"),
             write(lab, "resolv.conf", "search lan.example other.example\n")]
    owner.stop()
    owner.wrapper = ["unshare", "--uts", "--mount", "sh", "-c",
                     'hostname box && mount --bind "$1" /etc/hosts && '
                     'mount --bind "$2" /etc/resolv.conf && shift 2 && exec "$@"', "-", *files]
    owner.run("ip", "addr", "add", "172.17.0.1/32", "dev", "lo")
    assert lab.recover()
    owner.wrapper = []
    for status, names in ((403, ["box.example.net", "box.other.example", "172.17.0.2"]),
                          (200, ["box", "BOX.lan.example", "172.17.0.1", "box.example.org"])):
        for name in names:
            answer = put(owner, "service/register", {"Name": "spring", "Address": name})
            check(f"the address {name} gets {status}", answer.status == status, answer)
    wait_for(lambda: addresses(viewer, "spring") == {owner.address()}, BOUND_S, "a peer has its address")
    owner.move()
    wait_for(lambda: addresses(viewer, "spring") == {owner.address()}, BOUND_S, "and follows a new one")
    owner.stop()
    assert lab.recover()
    check("a restart keeps the name", get(owner, "agent/service/spring")["Address"] == "box.example.org")
    container = {"Name": "spring", "Address": "172.17.0.2"}
    refusal = put(owner, "service/register", container).body
    subprocess.run(["sh", "-c", f"{KITH} --socket {viewer.socket} {refusal.split(': kith ')[1]} "
                    f"--authority {lab.authority}"], check=True, capture_output=True)
    wait_for(lambda: put(owner, "service/register", container).status == 200,
             BOUND_S, "the command in the refusal allows a container's address")
    put(owner, "service/deregister/spring")


def traefik_conf(lab):
    return write(lab, "traefik.yml", recipe("kith-consul.7", "Traefik") +
                 "global: {checkNewVersion: false, sendAnonymousUsage: false}\n"
                 f"entryPoints: {{web: {{address: '127.0.0.1:{PROXY_PORT}'}}}}\n")


def routed_to(proxy):
    return {ask(proxy, PROXY_PORT, "GET", "/", headers={"Host": "web"}).body for _ in range(6)}


def start_without_a_seed(lab):
    """The proxy's kithd loses its snapshot, and starts while no other kithd answers."""
    if not has("traefik", "conda-forge: traefik"):
        return
    seed, backend, proxy = lab.hosts
    seen = set()

    def lines(kind):
        return [line for line in rendered.read_text().splitlines() if line.startswith(kind)]

    def has_asked_often():
        seen.update(routed_to(proxy))
        return len(lines("error No cluster leader")) >= 50  # 20 s, which exceeds Traefik's refresh

    with contextlib.ExitStack() as stack:
        for host in (seed, backend):
            stack.enter_context(running(lab, host, "web", sys.executable, "-c", WEB, host.name))
            host.kith("register", "web", "--port", "8080", "--tag", "traefik.enable=true")
        wait_for(lambda: proxy.kith("services", "web").get("total") == 2, BOUND_S, "both are listed")
        stack.enter_context(running(lab, proxy, "traefik", "traefik", f"--configfile={traefik_conf(lab)}"))
        rendered = stack.enter_context(running(lab, proxy, "template", sys.executable, "-c", TEMPLATE,
                                               f"http://127.0.0.1:{KITH_PORT}"))
        wait_for(lambda: routed_to(proxy) == {"h1", "h2"} and lines("upstream"), BOUND_S,
                 "Traefik and the template have both")
        proxy.kill()
        pathlib.Path(proxy.state, "kept").unlink(missing_ok=True)
        for host in (seed, backend):
            host.pause()
        proxy.start()
        wait_for(has_asked_often, BOUND_S, "kithd fails their queries")
        check("Traefik keeps its backends", seen == {"h1", "h2"}, seen)
        for host in (seed, backend):
            host.resume()
        check("kithd becomes ready", proxy.kith("wait", "ready", "--for", f"{BOUND_S}s")["reached"])
        wait_for(lambda: rendered.read_text().endswith("upstream h1 h2\n"), BOUND_S, "the template renders")
        upstreams = set(lines("upstream"))
        check("it never lost a backend", upstreams == {"upstream h1 h2"}, upstreams)
        put(backend, "service/deregister/web")
        wait_for(lambda: routed_to(proxy) == {"h1"} and lines("upstream")[-1] == "upstream h1", BOUND_S,
                 "both follow the next change")
        put(seed, "service/deregister/web")


def traefik(lab):
    if not has("traefik", "conda-forge: traefik"):
        return
    proxy, *backends = lab.hosts
    say("Traefik " + proxy.run("traefik", "version", env=NO_UPDATE_CHECK).split()[1])
    conf = traefik_conf(lab)

    def answers():
        return routed_to(proxy)

    with contextlib.ExitStack() as stack:
        for host in backends:
            stack.enter_context(running(lab, host, "web", sys.executable, "-c", WEB, host.name))
        backends[0].kith("register", "web", "--port", "8080", "--tag", "traefik.enable=true")
        stack.enter_context(running(lab, proxy, "traefik", "traefik", f"--configfile={conf}"))
        wait_for(lambda: answers() == {"h2"}, BOUND_S, "Traefik routes to an instance")
        put(backends[1], "service/register",
            {"Name": "web", "Port": 8080, "Address": "H3", "Tags": ["traefik.enable=true"]})
        wait_for(lambda: answers() == {"h2", "h3"}, BOUND_S, "and to one that registers its host's name")
        put(backends[0], "maintenance?enable=true")
        wait_for(lambda: answers() == {"h3"}, BOUND_S, "it omits a host in maintenance")
        put(backends[0], "maintenance?enable=false")
        put(backends[1], "service/deregister/web")
        wait_for(lambda: answers() == {"h2"}, BOUND_S, "and a deregistered instance")
        put(backends[0], "service/deregister/web")


def prometheus(lab):
    if not has("prometheus", "Debian: prometheus"):
        return
    scraper, owner = lab.hosts[:2]
    say(scraper.run("sh", "-c", "prometheus --version 2>&1").splitlines()[0])

    def targets():
        """Returns the jobs and instances for which an alert on up == 0 fires. Nothing listens on any."""
        answer = ask(scraper, PROMETHEUS_PORT, "GET", "/api/v1/query?query=up%3D%3D0")
        return answer.status == 200 and {(row["metric"]["job"], row["metric"]["instance"])
                                         for row in answer.body["data"]["result"]}

    def lacks_consul_sd(log):
        return "field consul_sd_configs not found" in log.read_text()

    put(owner, "service/register", {"Name": "up", "Port": 81})
    put(owner, "service/register", {"Name": "down", "Port": 82, "Check": {"TTL": "1h"}})
    put(owner, "service/register", {"Name": "drained", "Port": 83})
    put(owner, "service/maintenance/drained?enable=true")
    wait_for(lambda: get(scraper, "catalog/services").keys() == {"up", "down", "drained"}
             and not addresses(scraper, "drained"), BOUND_S, "three services spread")
    wanted = {("up", f"{owner.address()}:81"), ("down", f"{owner.address()}:82")}
    for title, way in ("Debian's Prometheus", "http_sd"), ("Prometheus", "consul_sd"):
        conf = write(lab, "prometheus.yml",
                     "global: {scrape_interval: 1s}\n" + recipe("kith-consul.7", title))
        claim = f"through {way}, up == 0 fires for a critical instance, but not for a drained one"
        with running(lab, scraper, "prometheus", "prometheus", f"--config.file={conf}",
                     f"--storage.tsdb.path={way}",
                     f"--web.listen-address=127.0.0.1:{PROMETHEUS_PORT}") as log:
            # The claim below shows the difference.
            _ = becomes_true(lambda: lacks_consul_sd(log) or targets() == wanted, BOUND_S)
            if lacks_consul_sd(log):
                skip(claim, "this build lacks it (conda-forge: prometheus)")
            else:
                reply = ask(scraper, PROMETHEUS_PORT, "GET", "/api/v1/targets")
                active = reply.body["data"]["activeTargets"]
                check(claim, targets() == wanted and len(active) == len(wanted),
                      f"{targets()}\n{log.read_text()[-2000:]}")
    put(owner, "service/deregister/drained")


def vault(lab):
    if not has("vault", "conda-forge: vault"):
        return
    viewer, host = lab.hosts[:2]
    say(host.run("vault", "version", env=NO_UPDATE_CHECK).strip())
    conf = write(lab, "vault.json", json.dumps({
        "storage": {"inmem_ha": {}}, "disable_mlock": True, "api_addr": f"http://{host.name}:{VAULT_PORT}",
        "listener": {"tcp": {"address": f"0.0.0.0:{VAULT_PORT}", "tls_disable": True}},
        "service_registration": {"consul": {}}}))
    with running(lab, host, "vault", "vault", "server", f"-config={conf}") as log:
        if wait_for(lambda: get(viewer, "health/service/vault") and not addresses(viewer, "vault"), BOUND_S,
                    "a sealed Vault is listed, and does not pass") is None:
            say(log.read_text()[-2000:])
            return
        keys = ask(host, VAULT_PORT, "PUT", "/v1/sys/init",
                   {"secret_shares": 1, "secret_threshold": 1}).body
        ask(host, VAULT_PORT, "PUT", "/v1/sys/unseal", {"key": keys["keys"][0]})
        wait_for(lambda: get(viewer, "health/service/vault?passing&tag=active"), BOUND_S,
                 "once unsealed it passes, with the tag active")
        check("its host's name is read as an address", addresses(viewer, "vault") == {host.address()})


def has_grpc(python):
    return os.path.exists(python) and subprocess.run(
        [python, "-c", "import grpc, google.protobuf"], capture_output=True, check=False).returncode == 0


def nomad_job(name, python, services):
    server = (f"import sys; sys.path.insert(0, '{TESTS}/support'); from grpc_server import *; "
              "server = health_server(); server.add_insecure_port('0.0.0.0:' + sys.argv[1]); "
              "server.start(); server.wait_for_termination()")
    return {"Job": {"ID": name, "Type": "service", "TaskGroups": [{
        "Name": name, "Networks": [{"DynamicPorts": [{"Label": "grpc"}]}],
        "Update": {"MaxParallel": 1, "MinHealthyTime": 10**9, "HealthyDeadline": 20 * 10**9,
                   "ProgressDeadline": 25 * 10**9},
        "Services": [{"PortLabel": "grpc", **service} for service in services],
        "Tasks": [{"Name": "server", "Driver": "raw_exec", "Resources": {"CPU": 50, "MemoryMB": 100},
                   "Config": {"command": python, "args": ["-B", "-c", server, "${NOMAD_PORT_grpc}"]}}]}]}}


def deploy(host, job):
    """Returns the status in which the job's deployment ends."""
    def status():
        deployment = ask(host, NOMAD_PORT, "GET", f"/v1/job/{job['Job']['ID']}/deployment").body
        return deployment["Status"] if isinstance(deployment, dict) else None

    answer = ask(host, NOMAD_PORT, "PUT", "/v1/jobs", job)
    check(f"Nomad takes the job {job['Job']['ID']}", answer.status == 200, answer)
    wait_for(lambda: status() in ("successful", "failed"), 2 * BOUND_S, "its deployment ends")
    return status()


def nomad(lab):
    if not has("nomad", "conda-forge: nomad"):
        return
    python = next(filter(has_grpc, [sys.executable, "/usr/bin/python3"]), None)
    if python is None:
        skip("nomad works with kithd", "gRPC is missing (Debian: python3-grpcio, python3-protobuf)")
        return
    viewer, host = lab.hosts[:2]
    say(host.run("nomad", "version", env=NO_UPDATE_CHECK).splitlines()[0])

    def grpc_check(service):
        return [{"Type": "grpc", "GRPCService": service, "Interval": 10**9, "Timeout": 10**9}]

    cart = nomad_job("cart", python, [
        {"Name": "cart", "Checks": grpc_check("shop.Cart"), "Tags": ["v1"], "Meta": {"env": "prod"}},
        {"Name": "cart-named", "Address": "localhost", "EnableTagOverride": True,
         "Weights": {"Passing": 5, "Warning": 2},
         "TaggedAddresses": {"lan": "h2:81", "public": "192.0.2.7"}}])
    with running(lab, host, "nomad", *NOMAD, "agent", "-dev", f"-data-dir={lab.directory.name}/nomad",
                 f"-config={write(lab, 'nomad.hcl', NOMAD_CONF)}") as log:
        if wait_for(lambda: '"ready"' in json.dumps(ask(host, NOMAD_PORT, "GET", "/v1/nodes").body),
                    2 * BOUND_S, "Nomad's client is ready") is None:
            say(log.read_text()[-3000:])
            return
        check("a job with a gRPC check is deployed", deploy(host, cart) == "successful")
        wait_for(lambda: addresses(viewer, "cart") == addresses(viewer, "cart-named") == {host.address()},
                 BOUND_S, "another host finds its services")
        syncs = log.read_text().count("execute sync")
        down = nomad_job("down", python, [{"Name": "sick", "Checks": grpc_check("down")}])
        check("a job whose gRPC service does not serve fails", deploy(host, down) == "failed")
        text = log.read_text()
        registered = [entry["service"] for entry in host.kith("history", "--limit", "1000")["history"]
                      if entry["event"] == "register" and entry["service"].startswith("cart")]
        check("Nomad registers each service once, however often it syncs",
              sorted(registered) == ["cart", "cart-named"] and text.count("execute sync") > syncs
              and "registrations different" not in text,
              f"{registered}\n" + "".join(re.findall(r".*registrations different.*\n", text)))
        warnings = re.findall(r".*\[(?:WARN|ERROR)\].*[Cc]onsul.*\n", text)
        check("it has no complaint about Consul", not warnings, "".join(warnings))
        ask(host, NOMAD_PORT, "DELETE", "/v1/job/cart")
        wait_for(lambda: not get(viewer, "catalog/service/cart"), BOUND_S, "a stopped job is deregistered")


@contextlib.contextmanager
def rendering(lab, host, name, consul_port, port):
    """Runs the template in a Nomad of its own. Yields a function that returns the rendered lines."""
    conf = write(lab, f"{name}.hcl", NOMAD_CONF + f"""
ports {{ http = {port}, rpc = {port + 1}, serf = {port + 2} }}
consul {{ address = "127.0.0.1:{consul_port}", auto_advertise = false }}
""")
    data = pathlib.Path(lab.directory.name, name)
    job = {"Job": {"ID": "render", "TaskGroups": [{"Name": "render", "Tasks": [{
        "Name": "render", "Driver": "raw_exec", "Resources": {"CPU": 50, "MemoryMB": 100},
        "Config": {"command": shutil.which("sleep"), "args": ["1h"]},
        "Templates": [{"EmbeddedTmpl": template(), "DestPath": "local/out", "ChangeMode": "noop",
                       "Wait": {"Min": 10**8, "Max": 10**9}}]}]}]}}
    with running(lab, host, name, *NOMAD, "agent", "-dev", f"-data-dir={data}", f"-config={conf}") as log:
        if wait_for(lambda: '"ready"' in json.dumps(ask(host, port, "GET", "/v1/nodes").body) and
                    ask(host, port, "PUT", "/v1/jobs", job).status == 200,
                    2 * BOUND_S, f"{name} takes the template") is None:
            say(log.read_text()[-3000:])
        yield lambda: [line for path in data.glob("alloc/*/render/local/out")
                       for line in path.read_text().splitlines()]
        warnings = re.findall(r".*\[(?:WARN|ERROR)\].*\((?:view|runner)\).*\n", log.read_text())
        check(f"no query of {name} failed", not warnings, "".join(warnings))


def consul_template(lab):
    """Nomad embeds consul-template. Its queries block for five minutes, so a render shows a wake-up."""
    if not has("nomad", "conda-forge: nomad") or not has("consul", "conda-forge: consul"):
        return
    viewer, renders = lab.hosts[2], set()

    def compare(claim, line):
        # The claim below shows the difference.
        _ = becomes_true(lambda: line in from_consul() and from_consul() == from_kith(), BOUND_S)
        wanted, got = from_consul(), from_kith()
        check(f"consul-template renders the same {claim}", line in wanted and wanted == got,
              "\n".join([f"expected: {line}", *difflib.ndiff(wanted, got)]))
        renders.add("".join("\n".join(got).partition("upstream ")[1:]))

    with contextlib.ExitStack() as stack:
        for host in lab.hosts:
            agent = start_consul(host, lab.hosts[0])
            stack.callback(agent.wait)
            stack.callback(agent.kill)
        wait_for(lambda: ask(viewer, CONSUL_PORT, "GET", "/v1/catalog/node/h3").status == 200, BOUND_S,
                 "Consul has a leader")
        from_consul = stack.enter_context(rendering(lab, viewer, "nomad-consul", CONSUL_PORT, NOMAD_PORT))
        from_kith = stack.enter_context(rendering(lab, viewer, "nomad-kithd", KITH_PORT, NOMAD_PORT + 10))
        compare("without services", FIRST)
        for number, path, body, line in STEPS:
            for port in CONSUL_PORT, KITH_PORT:
                ask(lab.hosts[number - 1], port, "PUT", "/v1/agent/" + path, body)
            compare(f"after {path} at h{number}", line)
    if has("nginx", "Debian: nginx"):
        for upstream in sorted(renders):
            nginx_accepts(lab, upstream)


def nginx_accepts(lab, upstream):
    home = lab.directory.name
    paths = "".join(f"{kind}_temp_path {home}/nginx;"
                    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    conf = write(lab, "nginx.conf", f"user root; pid {home}/nginx.pid; error_log stderr; events {{}} "
                 f"http {{ access_log off; {paths} {upstream} }}")
    done = subprocess.run(["nginx", "-e", "stderr", "-t", "-c", conf], capture_output=True, text=True)
    servers = re.findall("server (.*);", upstream)
    check(f"nginx accepts the recipe with {servers}", servers and done.returncode == 0, done.stderr)


def consul_command(lab):
    if not has("consul", "conda-forge: consul"):
        return
    first, second, third = lab.hosts

    def consul(host, *words):
        return host.run("consul", *words, env=NO_UPDATE_CHECK)

    def names(host):
        return {member["Name"] for member in get(host, "agent/members")}

    say(consul(first, "version").splitlines()[0])
    check("consul members lists the hosts",
          len(re.findall(r"alive +client +1\.12\.0", consul(first, "members"))) == 3)
    consul(first, "services", "register", "-name=cli", "-port=80")
    consul(first, "maint", "-enable", "-service=cli", "-reason=corrupt")
    consul(first, "maint", "-enable", "-reason=disk")
    check("consul maint shows both reasons", {"corrupt", "disk"} < set(consul(first, "maint").split()))
    consul(first, "maint", "-disable")
    check("and then the service's alone",
          {"corrupt", "disk"} & set(consul(first, "maint").split()) == {"corrupt"})
    check("consul reload succeeds", "triggered" in consul(first, "reload"))
    check("consul join succeeds", "Successfully joined" in consul(third, "join", second.address()))
    check("consul leave stops kithd", "complete" in consul(third, "leave") and third.end() == 0)
    lab.wait_seen(third, "left", BOUND_S, "its peers list it as left")
    consul(first, "force-leave", third.name)
    wait_for(lambda: names(first) == names(second) == {"h1", "h2"}, BOUND_S,
             "force-leave removes it everywhere")


run(scene([consul_template, traefik, start_without_a_seed, prometheus, vault, nomad, own_names,
           consul_command],
          hosts=3, families="4", conf=recipe("kith-consul.7", "1. Start kithd").replace(":5485", ":8500")))
