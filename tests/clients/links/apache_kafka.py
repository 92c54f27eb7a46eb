"""Apache Kafka on the loopback interface, from Maven's jars. Versions before 3 run with ZooKeeper.

    with Kafka(work, "3.9.1", brokers=2, secure=True) as kafka: ...

`bootstrap` needs no login and permits everything. With `secure`, `secure_servers` have TLS, SCRAM, OAUTHBEARER and ACLs, and `ca` is
the path of their authority's certificate. The directory `work` keeps the jars and the logs."""
import base64
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1] / "system"), str(HERE.parents[1] / "harness")]
import certificates
from support.ports import is_free, port_stem

import node

SMALL_JVM = ("-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
PATIENCE_S = 300


def class_path(work, package, version, *sources):
    """Fetches the jars of PACKAGE/pom.xml and compiles the sources. Exits with 77 if Java or Maven is missing."""
    own = pathlib.Path(work, f"{package}-{version}").resolve()
    status = subprocess.call([HERE.parent / "lib/prepare-java", own, HERE / package / "pom.xml", version, *sources], timeout=1800)
    if status:
        sys.exit(status)
    return f"{own}/classes:{own}/lib/*"


def java(path, options=SMALL_JVM):
    return ["java", *options, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true", "-cp", path]


def write_properties(path, settings):
    path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return path


class Kafka:
    """Brokers are numbered from 1. The first is also the only controller."""

    def __init__(self, work, version, brokers=1, secure=False, settings=None, jvm=SMALL_JVM):
        self.work, self.version, self.secure, self.settings = pathlib.Path(work), version, secure, settings or {}
        self.java = java(class_path(work, "broker", version), jvm)
        self.has_zookeeper = version.startswith("2.")
        self.stems = {number: port_stem() for number in range(1, brokers + 1)}
        self.bootstrap = ",".join(f"127.0.0.1:{stem}1" for stem in self.stems.values())
        self.secure_servers = [f"127.0.0.1:{stem}2" for stem in self.stems.values()]
        self.controller = f"127.0.0.1:{self.stems[1]}3"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="writ-kafka."))
        self.ca = self.directory / "ca.crt"
        self.processes = {}

    def __enter__(self):
        try:
            self.prepare()
            self.start(*self.stems)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for name in list(self.processes):
            self.kill(name)
        shutil.rmtree(self.directory)

    def prepare(self):
        for name in ("zookeeper", *self.stems):
            self.log(name).unlink(missing_ok=True)
        if self.secure:
            certificates.make(self.directory)
        if self.has_zookeeper:
            settings = {"dataDir": self.directory / "zookeeper", "clientPortAddress": "127.0.0.1", "clientPort": f"{self.stems[1]}3",
                        "admin.enableServer": "false", "forceSync": "no"}
            self.spawn("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain",
                       write_properties(self.directory / "zookeeper.properties", settings))
        cluster_id = base64.urlsafe_b64encode(b"k" + os.urandom(15)).decode().rstrip("=")
        for number in self.stems:
            file = write_properties(self.directory / f"{number}.properties", self.broker_settings(number))
            if not self.has_zookeeper:
                subprocess.run([*self.java, "kafka.tools.StorageTool", "format", "-t", cluster_id, "-c", file],
                               stdout=subprocess.DEVNULL, timeout=PATIENCE_S, check=True)

    def broker_settings(self, number):
        stem, replicas = self.stems[number], min(3, len(self.stems))
        listeners = f"PLAINTEXT://127.0.0.1:{stem}1" + (f",SASL_SSL://127.0.0.1:{stem}2" if self.secure else "")
        settings = {"listeners": listeners, "advertised.listeners": listeners, "log.dirs": self.directory / f"data-{number}",
                    "default.replication.factor": replicas, "offsets.topic.replication.factor": replicas,
                    "transaction.state.log.replication.factor": replicas, "transaction.state.log.min.isr": 1,
                    "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
                    "group.initial.rebalance.delay.ms": 0, "log.cleaner.dedupe.buffer.size": 8 << 20}
        if self.has_zookeeper:
            settings |= {"broker.id": number, "zookeeper.connect": self.controller, "zookeeper.connection.timeout.ms": PATIENCE_S * 1000}
        else:
            settings |= {"node.id": number, "process.roles": "broker", "controller.listener.names": "CONTROLLER",
                         "controller.quorum.voters": f"1@{self.controller}", "initial.broker.registration.timeout.ms": PATIENCE_S * 1000,
                         "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL"}
            if number == 1:
                settings |= {"process.roles": "broker,controller", "listeners": f"{listeners},CONTROLLER://{self.controller}"}
        return settings | (self.security_settings() if self.secure else {}) | self.settings

    def security_settings(self):
        key, chain = ((self.directory / f"server.{part}").read_text().replace("\n", "\\n") for part in ("key", "crt"))
        module = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
        return {"ssl.keystore.type": "PEM", "ssl.keystore.key": key, "ssl.keystore.certificate.chain": chain,
                "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER", "super.users": "User:ANONYMOUS",
                **{f"listener.name.sasl_ssl.scram-sha-{bits}.sasl.jaas.config": module for bits in (256, 512)},
                "listener.name.sasl_ssl.oauthbearer.sasl.jaas.config":  # accepts tokens without a signature, until they expire
                'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";',
                "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer" if self.has_zookeeper
                else "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}

    def log(self, name):
        return self.work / f"kafka-{self.version}-{name}.log"

    def spawn(self, name, *words):
        with self.log(name).open("a") as log:
            self.processes[name] = subprocess.Popen([*self.java, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self, *numbers):
        """With ZooKeeper, a killed broker can start only after its session has expired."""
        for number in numbers:
            self.spawn(number, "kafka.Kafka", self.directory / f"{number}.properties")
        node.wait(lambda: all(self.listed(number) == len(self.stems) for number in numbers), PATIENCE_S)

    def listed(self, number):
        """The number of brokers that this one knows to be running."""
        assert self.processes[number].poll() is None, self.log(number).read_text()[-3000:]
        port = self.stems[number] * 10 + 1
        if is_free(port):
            return 0
        return subprocess.run(["kcat", "-L", "-b", f"127.0.0.1:{port}"], capture_output=True, text=True, timeout=PATIENCE_S,
                              check=False).stdout.count("\n  broker ")

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait()
