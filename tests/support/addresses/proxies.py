# SPDX-License-Identifier: ISC
"""Programs that keep running and follow one service. Each takes a shell, the service and a local port."""

import json
import socket

import lab
from addresses.programs import DOMAIN, LOOPBACK, PATIENCE_S, Failed, require
from addresses.resolvers import PORTS
from addresses.servers import GREETING
from clients import recipe, recipes
from networks import web
from networks.wiring import inside

DISCOVERY_S = 20
UNRESOLVED = 0x20  # in HAProxy's srv_admin_state
REQUESTS = 4  # enough for a proxy to try each address


def get(host, address, port, path="/", within_s=PATIENCE_S):
    try:
        with inside(host.namespace), socket.create_connection((address, port), within_s) as connection:
            return web.get(connection, path)
    except OSError as error:
        raise Failed(f"{address}: {error}") from error


def expect_greeting(body):
    if body != GREETING:
        raise Failed(f"the answer is {body[:60]!r}")


class Proxy:
    def __init__(self, shell, service, port):
        self.shell, self.service, self.port = shell, service, port

    def request(self):
        for _ in range(REQUESTS):
            expect_greeting(get(self.shell.host, LOOPBACK, self.port))


class HAProxy(Proxy):
    """The recipe of kith-dns(7). It takes the addresses from the additional section of SRV answers."""
    resolver = "kithd"
    options = ""

    def start(self):
        backend = recipe("kith-dns.7", "HAProxy").replace("_web.", f"_{self.service}.")
        backend = backend.replace("kith check", f"kith check {self.options}")
        self.shell.write("conf", f"""global
    maxconn 100
    nbthread 1
    stats socket {self.shell.directory}/socket
defaults
    mode http
    timeout client 50s
    timeout server 50s
frontend in
    bind {LOOPBACK}:{self.port}
    default_backend web
""" + backend.replace(":5486", f":{PORTS[self.resolver]}"))
        self.shell.wait_listening(self.shell.spawn("haproxy", "-f", "conf"), self.port)
        require(self.targets, "HAProxy finds a server", DISCOVERY_S, Failed)

    def targets(self):
        """Returns the SRV targets for which HAProxy has an address."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(f"{self.shell.directory}/socket")
            connection.sendall(b"show servers state web\n")
            _version, heading, *lines = connection.makefile().read().strip().splitlines()
        servers = [dict(zip(heading.split()[1:], line.split())) for line in lines]
        return {s["srv_fqdn"] for s in servers
                if s["srv_addr"] != "-" and not int(s["srv_admin_state"]) & UNRESOLVED}


class HAProxyBehindUnbound(HAProxy):
    """unbound drops the additional section, so HAProxy resolves each target, and prefers IPv6."""
    resolver = "unbound"


class HAProxyPreferringIPv4(HAProxyBehindUnbound):
    options = "resolve-prefer ipv4"


class Nginx(Proxy):
    """Resolves the service's name through unbound. Its servers listen on the same port as nginx."""

    def start(self):
        self.launch("", f"""location / {{ resolver {LOOPBACK} valid=1s;
            set $name {self.service}.service.{DOMAIN}; proxy_pass http://$name:{self.port}; }}""")

    def launch(self, upstream, location):
        paths = " ".join(f"{kind}_temp_path tmp;"
                         for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        self.shell.write("conf", f"""daemon off; user root; pid pid; error_log stderr; events {{}}
            http {{ {paths} access_log off; {upstream}
            server {{ listen {LOOPBACK}:{self.port}; {location} }} }}""")
        process = self.shell.spawn("nginx", "-p", self.shell.directory, "-c", "conf", "-e", "stderr")
        self.shell.wait_listening(process, self.port)


class NginxWithWatcher(Nginx):
    """The recipe of kith-dns(7), in which `kith services --on-change` writes the upstream block.

    The first server keeps the block valid while the service has no instance. The script omits host names,
    because one that does not resolve would fail every reload.
    """

    def start(self):
        shell = self.shell
        script, _unit, location = recipes("kith-dns.7", "nginx")
        script = script.replace("/etc/nginx/conf.d", str(shell.directory))
        # nginx starts only after the first run, so a later run must wait for it.
        reload = "[ ! -e written ] || until nginx -p . -c conf -e stderr -s reload; do sleep 0.1; done"
        update = shell.write("update", script.replace("nginx -s reload", f"{reload}\n: >written"))
        shell.spawn(lab.KITH, "-s", shell.host.socket, "services", self.service,
                    "--on-change", f"timeout {DISCOVERY_S} sh -e {update}")
        require((shell.directory / "written").exists, "the watcher writes the upstream block")
        self.launch("include web.conf;", location)


class Prometheus(Proxy):
    """Finds its targets in SRV records."""

    def discovery(self):
        return {"dns_sd_configs": [{"names": [f"_{self.service}._tcp.{DOMAIN}"], "refresh_interval": "1s"}]}

    def start(self):
        job = {"job_name": "web", "scrape_interval": f"{PATIENCE_S}s", **self.discovery()}
        self.shell.write("conf", json.dumps({"scrape_configs": [job]}))
        process = self.shell.spawn("prometheus", "--config.file=conf", "--storage.tsdb.path=data",
                                   f"--web.listen-address={LOOPBACK}:{self.port}")
        self.shell.wait_listening(process, self.port)
        require(lambda: "is Ready" in self.api("/-/ready"), "Prometheus starts")

    def api(self, path):
        return get(self.shell.host, LOOPBACK, self.port, path, lab.BOUND_S)

    def request(self):
        targets = []

        def has_scraped():
            targets[:] = json.loads(self.api("/api/v1/targets"))["data"]["activeTargets"]
            return targets and all(target["health"] != "unknown" for target in targets)

        require(has_scraped, "Prometheus scrapes a target", DISCOVERY_S, Failed)
        if errors := [target["lastError"] for target in targets if target["health"] != "up"]:
            raise Failed(errors[0])


class PrometheusByHttp(Prometheus):
    def discovery(self):
        url = f"http://{LOOPBACK}:8500/kith/v1/prometheus/services?service={self.service}"
        passing = {"source_labels": ["__meta_kith_state"], "regex": "passing", "action": "keep"}
        return {"http_sd_configs": [{"url": url, "refresh_interval": "1s"}], "relabel_configs": [passing]}
