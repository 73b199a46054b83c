# SPDX-License-Identifier: ISC
"""The programs of kith-peers(7). Their settings and scripts come from that page.

Each class can store a word in its cluster, read the words on any host, and report that host's view of the
cluster as its leader or id and its size. These methods raise Failed while the program is not serving.
"""

import json
import re
import shutil
import socket
import tempfile

from addresses.programs import DOMAIN, LOOPBACK, PATIENCE_S, Failed
from addresses.servers import Certificates
from clients import recipes
from networks.wiring import inside


class Program:
    section = service = ""
    has_founder = False  # the first host serves alone; otherwise a quorum is needed
    founder_arguments = newcomer_arguments = ()

    def __init__(self):
        self.conf, self.script, *self.commands = recipes("kith-peers.7", self.section)

    def install(self, hosts):
        """Does what the page leaves to the reader."""

    def found(self, host):
        """Prepares the first start of the first host."""

    def announce(self, host, newcomer):
        """Prepares a running cluster for another host."""


class Etcd(Program):
    section, service = "etcd 3.4", "etcd-server-ssl"
    newcomer_arguments = ("--initial-cluster-state=existing",)

    def install(self, hosts):
        certificates = Certificates(hosts[0].home.parent, hosts)
        for host in hosts:
            for path, name in zip((*certificates.files(host), certificates.trusted),
                                  ("peer.crt", "peer.key", "ca.crt")):
                shutil.copy(path, host.home / name)

    def announce(self, host, newcomer):
        host.sh(f"NEW={newcomer.name}\n{self.commands[0]}")

    def store(self, host, word):
        host.sh(f"etcdctl put {word} 1")

    def words(self, host):
        return host.sh("etcdctl get --prefix '' --keys-only").split()

    def view(self, host):
        answer = json.loads(host.sh("etcdctl member list -w json"))
        return answer["header"]["cluster_id"], len(answer["members"])


class Nats(Program):
    """With the service's name as their only route, servers in a partition can form two clusters."""
    section, service = "NATS 2.9", "nats"

    def request(self, host, subject, body):
        text = json.dumps(body)
        try:
            with inside(host.namespace):
                connection = socket.create_connection((LOOPBACK, 4222), PATIENCE_S)
            with connection, connection.makefile() as lines:
                connection.sendall(f"CONNECT {{}}\r\nSUB reply 1\r\n"
                                   f"PUB $JS.API.{subject} reply {len(text)}\r\n{text}\r\n".encode())
                answer = json.loads(next(line for line in lines if line.startswith("{")))
        except (OSError, StopIteration) as error:
            raise Failed(f"{host.name}: {subject}: {error!r}") from error
        if "error" in answer:
            raise Failed(f"{host.name}: {answer}")
        return answer

    def store(self, host, word):
        self.request(host, f"STREAM.CREATE.{word}", {"name": word})

    def words(self, host):
        return self.request(host, "STREAM.NAMES", {})["streams"] or []

    def group(self, host, server):
        return json.loads(host.sh(f"curl -fsS http://{server}:8222/jsz")).get("meta_cluster", {})

    def view(self, host):
        """Counts the leader's followers: after growth and a crash, 2.9.10 can report cluster_size 1."""
        if not (leader := self.group(host, LOOPBACK).get("leader")):
            raise Failed(f"{host.name} has no leader")
        followers = self.group(host, f"{leader}.node.{DOMAIN}").get("replicas", [])
        return leader, 1 + sum(follower["current"] for follower in followers)


class Rabbit(Program):
    """A broker derives node names from addresses, and fails to boot if both families give it one node.
    A broker that runs out of retries founds a cluster of its own."""
    section, service = "RabbitMQ 4.2", "rabbit"
    has_founder, founder_arguments = True, ("found",)

    def install(self, hosts):
        for host in hosts:
            cookie = host.home / ".erlang.cookie"
            cookie.touch(0o600)
            cookie.write_text("lab")
            # Four brokers share this machine, so none may claim a core, or spin while it is idle.
            host.environment.update(RABBITMQ_LOG_BASE=str(host.home), RABBITMQ_LOGS="-",
                                    RABBITMQ_ENABLED_PLUGINS_FILE=str(host.home / "plugins"),
                                    RABBITMQ_SCHEDULER_BIND_TYPE="u",
                                    ERL_FLAGS="+S 1 +SDio 1 +sbwt none +sbwtdcpu none +sbwtdio none")

    def evaluate(self, host, expression):
        """Unlike rabbitmqctl, erl_call starts no virtual machine, which takes seconds."""
        answer = host.sh(f"echo '{expression}.' | erl_call -address {LOOPBACK}:25672 -c lab -R -e")
        if not answer.startswith("{ok,"):
            raise Failed(f"{host.name}: {expression}: {answer}")
        return answer

    def store(self, host, word):
        self.evaluate(host, f'ok = rabbit_vhost:add(<<"{word}">>, <<"lab">>)')

    def words(self, host):
        names = self.evaluate(host, "[binary_to_atom(V) || V <- rabbit_vhost:list_names()]")
        return re.findall(r"\w+", names)

    def view(self, host):
        nodes = re.findall(r"rabbit@(\w+)", self.evaluate(host, "rabbit_nodes:list_running()"))
        return " ".join(sorted(nodes)), len(nodes)


class Postgres(Program):
    """A standby waits briefly, because after a reboot the snapshot can name a former primary."""
    section, service = "PostgreSQL 18", "pg"
    has_founder = True
    PRIMARY = "primary.pg.service.kith.internal"

    def __init__(self):
        conf, check, self.script, *self.commands = recipes("kith-peers.7", self.section)
        self.check_file = tempfile.NamedTemporaryFile(buffering=0)
        self.check_file.write(check.encode())
        self.conf = conf.replace("/etc/kith/is-primary", self.check_file.name)

    def found(self, host):
        host.sh("""initdb --no-sync --auth trust data
            echo "unix_socket_directories = ''" >>data/postgresql.conf
            printf 'host %s all samenet trust\\n' all replication >>data/pg_hba.conf
            printf 'create user kith\\ncreate table words (word text)\\n' |
                postgres --single -D data postgres""")

    def query(self, host, server, text):
        return host.sh(f'psql -h {server} -Atc "{text}" postgres').split()

    def store(self, host, word):
        self.query(host, self.PRIMARY, f"insert into words values ('{word}')")

    def words(self, host):
        return self.query(host, LOOPBACK, "select word from words")

    def view(self, host):
        primaries = [record["data"].split()[-1] for record in
                     host.kith("dns", self.PRIMARY, "SRV")["answers"]]
        if not host.has("service pg==1 where tag=primary") or not primaries:
            raise Failed(f"{host.name} does not know exactly one primary")
        standbys = self.query(host, self.PRIMARY,
                              "select pid from pg_stat_replication where state = 'streaming'")
        return primaries[0].rstrip("."), 1 + len(standbys)


class Redis(Program):
    """kith-services(5) has its settings. A replica follows the primary's name."""
    section, service = "Redis", "redis"
    has_founder = True
    PRIMARY = "primary.redis.service.kith.internal"
    commands = None, "redis-cli replicaof no one && redis-cli config rewrite"
    script = f"""if [ ! -d data ]; then
            kith wait 'service redis==1 where tag=primary' --for 1h
            mkdir data && echo replicaof {PRIMARY} 6379 >data/redis.conf
        fi
        exec redis-server data/redis.conf --dir "$PWD/data" --protected-mode no --appendonly yes"""

    def __init__(self):
        self.conf = "[checks]\nexec = yes\n" + recipes("kith-services.5", "Roles")[0]

    def found(self, host):
        host.sh("mkdir data && touch data/redis.conf")

    def store(self, host, word):
        host.sh(f"redis-cli -e -h {self.PRIMARY} sadd words {word}")

    def words(self, host):
        return host.sh("redis-cli -e smembers words").split()

    def view(self, host):
        state = host.sh(f"redis-cli -e -h {self.PRIMARY} info replication")
        return re.search(r"master_replid:(\w+)", state)[1], 1 + state.count("state=online")


class UpgradedPostgres(Postgres):
    """Also has the second service of release 1.7.0's recipe, as hosts do until all clients have moved."""
    FORMER = "pg-primary.service.kith.internal"

    def __init__(self):
        super().__init__()
        self.conf += f"""[service.pg-primary]
port = 5432
check.exec = sh {self.check_file.name} || exit 2
check.interval = 1s
"""
