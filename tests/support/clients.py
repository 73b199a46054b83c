# SPDX-License-Identifier: ISC
"""Programs that nobody here wrote, each on a host of the lab, beside its kithd and set up as the manual says.

    client = HAProxy(host, directory)
    client.named()      the addresses of the instances of `web` that it knows

Each class is one program; Unavailable tells why it cannot run here. They end with the test.
"""

import ast
import json
import os
import re
import shutil
import socket
import subprocess

from harness import NO_NODE, has_node
from lab import BOUND_S, BUILD, Unavailable

SOURCE = os.environ.get("top_srcdir", "..")
NPM_PACKAGE = "consul@2.0.1"


def recipes(page, title):
    """The displays of this section of a manual page, as its reader copies them."""
    with open(os.path.join(SOURCE, "man", page), encoding="utf-8") as file:
        section = re.search(rf"^\.S[sh] {title}\n(.*?)(?=^\.S[sh] |\Z)", file.read(), re.M | re.S)[1]
    return re.findall(r"^\.Bd -literal[^\n]*\n(.*?)^\.Ed", section.replace(r"\e", "\\"), re.M | re.S)


def recipe(page, title):
    return recipes(page, title)[0]


def dig(host, port, name, kind, *options):
    return host.run("dig", "+tries=1", "+time=2", *options, "@127.0.0.1", "-p", str(port), name, kind)


class Client:
    program = package = ""
    keeps = False  # what it was told, when kithd does not answer

    def __init__(self, host, token_file, directory):
        self.host, self.token_file = host, token_file
        self.directory = os.path.join(directory, type(self).__name__)
        self.require()
        os.mkdir(self.directory)
        self.start()

    def require(self):
        if shutil.which(self.program) is None:
            raise Unavailable(f"{self.program} is missing (Debian: {self.package})")

    def start(self):
        pass

    def named(self):
        raise NotImplementedError

    def path(self, name):
        return os.path.join(self.directory, name)

    def write(self, name, text):
        with open(self.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        return self.path(name)

    def read(self, name):
        with open(self.path(name), encoding="utf-8") as file:
            return file.read()

    def run(self, *command, **more):
        """In the background; what it says is in the file `said`."""
        with open(self.path("said"), "w", encoding="utf-8") as said:
            return self.host.spawn(*command, stdout=said, stderr=said, **more)


class Resolver(Client):
    port = 0

    def ask(self, name, kind):
        return dig(self.host, self.port, name, kind, "+short").split("\n")[:-1]

    def status(self, name, kind):
        return re.search(r"status: (\w+)", dig(self.host, self.port, name, kind))[1]

    def named(self):
        return set(self.ask("web.service.kith.internal", "A"))


class Unbound(Resolver):
    """Minimises what it asks, strictly, and mixes the letters' case."""
    program = package = "unbound"
    port = 53

    def start(self):
        self.run("unbound", "-d", "-c", self.write("conf", recipe("kith-dns.7", "unbound") + f"""
server:
    interface: 127.0.0.1@{self.port}
    username: ""
    chroot: ""
    directory: "{self.directory}"
    pidfile: ""
    use-syslog: no
    use-caps-for-id: yes
    qname-minimisation: yes
    qname-minimisation-strict: yes
    module-config: "iterator"
remote-control:
    control-enable: no
"""))


class Dnsmasq(Resolver):
    program, package, port = "dnsmasq", "dnsmasq-base", 5353

    def start(self):
        self.run("dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--stop-dns-rebind", f"--port={self.port}",
                 "--listen-address=127.0.0.1", "--bind-interfaces",
                 "--conf-file=" + self.write("conf", recipe("kith-dns.7", "dnsmasq")))


class Getent(Client):
    """glibc, through libnss_kith."""
    program, package = "getent", "libc-bin"

    def require(self):
        if not os.path.exists(os.path.join(BUILD, ".libs", "libnss_kith.so.2")):
            raise Unavailable("by design: libnss_kith is not built")
        if os.environ.get("SANITIZER"):
            raise Unavailable("by design: getent cannot load a sanitized library")

    def named(self):
        told = self.host.run("getent", "-s", "hosts:kith", "ahostsv4", "web.service.kith.internal", env={
            **os.environ, "LD_LIBRARY_PATH": os.path.join(BUILD, ".libs"),
            "KITH_DNS_SOCKET": self.host.socket + ".dns"})
        return {line.split()[0] for line in told.splitlines()}


class HAProxy(Client):
    program = package = "haproxy"
    keeps = True
    UNRESOLVED = 0x20  # in srv_admin_state

    def start(self):
        self.run("haproxy", "-f", self.write("conf", f"""
global
    stats socket {self.path("socket")} level admin
defaults
    mode http
    timeout connect 1s
    timeout client 1s
    timeout server 1s
frontend in
    bind 127.0.0.1:8001
    default_backend web
""" + recipe("kith-dns.7", "HAProxy")))

    def named(self):
        return set(self.weights())

    def weights(self):
        with socket.socket(socket.AF_UNIX) as s:
            s.connect(self.path("socket"))
            s.sendall(b"show servers state web\n")
            rows = [row.split() for row in s.makefile().read().splitlines()[2:] if row]
        # HAProxy 2.2 keeps the address of a server that DNS no longer names.
        return {row[4]: int(row[7]) for row in rows if row[4] != "-" and not int(row[6]) & self.UNRESOLVED}


class Prometheus(Client):
    """Finds them over HTTP and over DNS, for which it asks the host's resolver: unbound."""
    program = package = "prometheus"
    keeps = True

    def require(self):
        super().require()
        if shutil.which(Unbound.program) is None:
            raise Unavailable(f"its resolver {Unbound.program} is missing (Debian: {Unbound.package})")
        said = subprocess.run([self.program, "--version"], capture_output=True, text=True, check=True)
        version = re.search(r"version (\d+)\.(\d+)", said.stdout + said.stderr)
        if version and tuple(map(int, version.groups())) < (2, 28):  # conda-forge's build states none
            raise Unavailable(f"prometheus 2.28 is missing: this is {version[0]}")

    @staticmethod
    def jobs():
        """Returns the manual's three jobs, changed to ask the local kithd every second."""
        displays = [re.sub(r"192\.0\.2\.\d+", "127.0.0.1", recipes("kith-operations.7", "MONITORING")[1]),
                    recipe("kith-metrics.7", "PROMETHEUS"),
                    recipe("kith-dns.7", "Prometheus").replace("job_name: web", "job_name: web-dns")]
        jobs = "".join(display.split("scrape_configs:\n")[1] for display in displays)
        return re.sub(r"( +)(- (?:url|names): .*\n)(?: +refresh_interval: .*\n)?",
                      r"\1\2\1  refresh_interval: 1s\n", jobs)

    def start(self):
        self.write("resolv.conf", "nameserver 127.0.0.1\n")
        conf = self.write("conf", "global: {scrape_interval: 1s}\nscrape_configs:\n" + self.jobs())
        self.run("unshare", "--mount", "sh", "-c", 'mount --bind "$1" /etc/resolv.conf && shift && exec "$@"', "-",
                 self.path("resolv.conf"), "prometheus", "--config.file=" + conf,
                 "--storage.tsdb.path=" + self.path("data"), "--web.listen-address=127.0.0.1:9090")

    def targets(self, job):
        """{address and port: target}"""
        told = self.host.run("curl", "-sf", "http://127.0.0.1:9090/api/v1/targets")
        return {target["discoveredLabels"]["__address__"]: target
                for target in json.loads(told)["data"]["activeTargets"] if target["scrapePool"] == job}

    def named(self):
        """None where both ways differ."""
        over_http = {target["discoveredLabels"]["__meta_kith_node"]: address.split(":")[0]
                     for address, target in self.targets("web").items()
                     if target["discoveredLabels"]["__meta_kith_state"] == "passing"}
        over_dns = {name.split(".")[0] for name in self.targets("web-dns")}
        return set(over_http.values()) if over_http.keys() == over_dns else None


class ConsulLibrary(Client):
    """Registers a service of its name at once and watches `web`, until it is told to end: then it withdraws its
    own. It says addresses, a list a line."""
    source = service = ""
    keeps = True

    def start(self):
        with open(self.token_file, encoding="utf-8") as token:
            self.process = self.run(self.program, self.write("client", self.source), env={
                **os.environ, "CONSUL_HTTP_TOKEN": token.read().strip(), "NODE_PATH": self.path("node_modules")})

    def named(self):
        lines = [line for line in self.read("said").splitlines() if line.startswith("[")]
        return set(ast.literal_eval(lines[-1])) if lines else None

    def end(self):
        self.process.terminate()
        return self.process.wait(BOUND_S)


class NpmConsul(ConsulLibrary):
    program, package, service = "node", "npm", "javascript"
    source = """
const Consul = require('consul');
const consul = new Consul({port: 8500, defaults: {token: process.env.CONSUL_HTTP_TOKEN}});
const watch = consul.watch({method: consul.health.service, options: {service: 'web', passing: true}});
watch.on('change', (entries) => console.log(JSON.stringify(entries.map((entry) => entry.Node.Address))));
watch.on('error', (error) => console.log('asks again after:', error.message));

process.on('SIGTERM', async () => {
  await consul.agent.service.deregister('javascript:1');
  process.exit(0);
});
(async () => {
  await consul.agent.service.register({
    name: 'javascript', id: 'javascript:1', port: 80, tags: ['t'], check: {ttl: '1h'},
  });
  await consul.agent.check.pass({id: 'service:javascript:1', note: 'well'});
})();
"""

    def start(self):
        if not has_node():
            raise Unavailable(NO_NODE)
        # Not on the host, which has no way out of the lab.
        try:
            subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts",
                            "--prefix", self.directory, NPM_PACKAGE],
                           check=True, capture_output=True, timeout=BOUND_S)
        except (OSError, subprocess.SubprocessError) as error:
            raise Unavailable(f"npm could not fetch {NPM_PACKAGE}: {error}") from error
        super().start()


class PythonConsul(ConsulLibrary):
    """Debian 12's version shows the token in the address, and deregisters with GET, which Consul refuses too.
    The client then sends the right request itself."""
    program, package, service = "/usr/bin/python3", "python3-consul", "python"
    source = """
import os, signal, sys, time
import consul

def end(*_):
    if not c.agent.service.deregister("python-1"):
        token = {"token": os.environ["CONSUL_HTTP_TOKEN"]}
        assert c.http.put(consul.base.CB.bool(), "/v1/agent/service/deregister/python-1", params=token)
    sys.exit(0)

c = consul.Consul(port=8500, token=os.environ["CONSUL_HTTP_TOKEN"])
assert c.agent.service.register("python", service_id="python-1", port=80, tags=["t"])
signal.signal(signal.SIGTERM, end)
index = None
while True:
    try:
        index, entries = c.health.service("web", passing=True, index=index, wait="60s")
        print([entry["Node"]["Address"] for entry in entries], flush=True)
    except (OSError, consul.ConsulException) as error:
        print("asks again after:", error, flush=True)
        index = time.sleep(0.1)
"""

    def require(self):
        if subprocess.run([self.program, "-c", "import consul"], capture_output=True, check=False).returncode:
            raise Unavailable("it is missing (Debian: python3-consul)")


CLIENTS = [Unbound, Dnsmasq, Getent, HAProxy, Prometheus, PythonConsul]
if os.environ.get("LAB_NPM"):  # set by contrib/check.d/npm-consul.sh, because it needs a download
    CLIENTS.append(NpmConsul)
