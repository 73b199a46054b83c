# SPDX-License-Identifier: ISC
"""The manual's proxies. The test adds only listeners, paths and the timeouts of Debian's configuration."""

import shutil
import subprocess

from clients import recipe, recipes
from deploy.machine import ROUTER, ended, setting, until


class Proxy:
    needs = {}  # program: its source
    closes_idle_clients = False

    def __init__(self, machine):
        self.machine, self.name = machine, type(self).__name__

    async def restart_kith(self):
        """Restarts any kith command of the recipe, so that the installed version runs."""


class HAProxy(Proxy):
    needs, port = {"haproxy": "Debian: haproxy"}, 8001

    async def start(self):
        self.machine.write("haproxy.cfg", f"""global
    maxconn 400
defaults
    mode http
    timeout connect 5s
    timeout client 50s
    timeout server 50s
frontend in
    bind 127.0.0.1:{self.port}
    default_backend web
""" + recipe("kith-dns.7", "HAProxy"))
        self.machine.spawn("haproxy", "exec haproxy -f haproxy.cfg")


class Nginx(Proxy):
    needs, port = {"nginx": "Debian: nginx", "jq": "Debian: jq"}, 8002
    closes_idle_clients = True

    async def start(self):
        machine, home = self.machine, self.machine.root / "nginx"
        script, unit, location = (text.replace("/etc/nginx", str(home))
                                  for text in recipes("kith-dns.7", "nginx"))
        paths = " ".join(f"{kind}_temp_path tmp;"
                         for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))

        def configure(server):
            machine.write("nginx/conf", f"""daemon off; user root; pid pid; error_log stderr; events {{}}
                http {{ {paths} access_log off; include conf.d/*.conf;
                server {{ listen 127.0.0.1:{self.port}; {server} }} }}""")

        (home / "conf.d").mkdir(parents=True)
        machine.write("nginx/update-web", script)
        # The option came with nginx 1.19.5.
        log = "-e stderr" * (" -e " in subprocess.getoutput("nginx -h"))
        machine.write("bin/nginx",
                      f'#!/bin/sh\nexec {shutil.which("nginx")} -p {home} -c conf {log} "$@"\n')
        configure("")
        machine.spawn("nginx", "exec nginx")
        await until((home / "pid").exists, "nginx starts")
        self.command = "exec " + setting(unit, "ExecStart")
        self.updater = machine.spawn("update-web", self.command)
        await until((home / "conf.d/web.conf").exists, "the script writes the upstream block")
        configure(location)
        await machine.run("nginx -s reload")

    async def restart_kith(self):
        self.updater.terminate()
        await ended(self.updater)
        self.updater = self.machine.spawn("update-web", self.command)


class Traefik(Proxy):
    needs, port = {"traefik": "conda-forge: traefik", "openssl": "Debian: openssl"}, 8003

    async def start(self):
        await self.machine.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=w -keyout key -out crt")
        self.machine.write("tls.yml",
                           "tls: {stores: {default: {defaultCertificate: {certFile: crt, keyFile: key}}}}")
        providers = recipe("kith-consul.7", "Traefik").replace(":", ":\n  file: {filename: tls.yml}", 1)
        self.machine.write("traefik.yml", providers + f"""
global: {{checkNewVersion: false, sendAnonymousUsage: false}}
log: {{noColor: true}}
entryPoints: {{web: {{address: '127.0.0.1:{self.port}'}}}}
""")
        self.machine.spawn("traefik", "exec traefik --configfile=traefik.yml")


class Router(Proxy):
    """The example of kith-view(3), as a caller."""
    port = 8004

    async def start(self):
        self.machine.spawn("router", f"exec {ROUTER} router 127.0.0.1 {self.port} web")


PROXIES = [HAProxy, Nginx, Traefik, Router]
