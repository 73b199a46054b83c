# SPDX-License-Identifier: ISC
"""An etcd cluster whose members and clients find each other by SRV records, and verify member names."""

from addresses.programs import DOMAIN, Failed, Shell, endpoint, member_name, require
from networks.job import command

CLIENT_PORT, PEER_PORT = 2379, 2380
SERVICES = {"etcd-client-ssl": CLIENT_PORT, "etcd-server-ssl": PEER_PORT}
FORMING_S = 25


def fill(host, text):
    return text.replace("#", str(host.index))


class Etcd:
    """Each host needs a resolver. Go serves both families on a wildcard address, even on 0.0.0.0."""

    def __init__(self, workspace, hosts, address, certificates):
        self.workspace, self.address, self.certificates = workspace, address, certificates
        self.shells = {host: Shell(workspace, host) for host in hosts}
        self.processes = {}

    def register(self, flags=""):
        for host in self.shells:
            for name, port in SERVICES.items():
                command(host, "register", f"{name}:{port}", *fill(host, flags).split())

    def start(self, host):
        shell, name, address = self.shells[host], member_name(host), fill(host, self.address)
        certificate, key = self.certificates.files(host)
        shell.write("log", "")
        process = self.processes[host] = shell.spawn(
            "etcd", f"--name={host.name}", f"--discovery-srv={DOMAIN}",
            f"--listen-peer-urls=https://{endpoint(address, PEER_PORT)}",
            f"--listen-client-urls=https://{endpoint(address, CLIENT_PORT)}",
            f"--initial-advertise-peer-urls=https://{name}:{PEER_PORT}",
            f"--advertise-client-urls=https://{name}:{CLIENT_PORT}",
            f"--cert-file={certificate}", f"--key-file={key}",
            f"--peer-cert-file={certificate}", f"--peer-key-file={key}",
            f"--peer-trusted-ca-file={self.certificates.trusted}", "--peer-client-cert-auth")
        self.workspace.callback(process.kill)  # a leader takes seconds to stop gracefully

    def is_serving(self):
        for host, process in self.processes.items():
            self.shells[host].check_running(process)
        return all(b"ready to serve client" in shell.log.read_bytes() for shell in self.shells.values())

    def wait_serving(self):
        require(self.is_serving, "etcd forms a cluster", FORMING_S, Failed)

    def restart(self, host):
        self.processes[host].kill()
        self.processes[host].wait()
        self.start(host)

    def request(self, shell):
        shell.run("etcdctl", f"--discovery-srv={DOMAIN}", f"--cacert={self.certificates.trusted}",
                  "--dial-timeout=5s", "put", "key", "value")
