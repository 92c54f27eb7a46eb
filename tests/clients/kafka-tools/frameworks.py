"""Kafka Connect and Kafka Streams: programs that join groups of their own kinds and make topics for themselves."""
import json
import os
import shutil
import subprocess
import sys
import threading
import urllib.request

from governed import free_port
from steps import BOOTSTRAP, PREFIX, check, until, words_of

WORK = os.environ["CLIENTS_WORK"]
LINES = 100


def java(main, *words):
    """The command that runs a class of Kafka's or of this folder."""
    return ["java", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto",
            f"-XX:SharedArchiveFile={WORK}/classes.jsa", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            f"-Djava.io.tmpdir={WORK}", "-cp", f"{WORK}/lib/*:{WORK}/classes", main, *words]


def end(process):
    process.terminate()
    process.wait(30)


class Worker:
    """One of a group of Connect workers."""

    def __init__(self, number, name="connect", **more):
        self.url = f"http://127.0.0.1:{free_port()}"
        converter = "org.apache.kafka.connect.storage.StringConverter"
        settings = {"bootstrap.servers": BOOTSTRAP, "group.id": PREFIX + name, "listeners": self.url,
                    "key.converter": converter, "value.converter": converter, "offset.flush.interval.ms": 1000,
                    "plugin.discovery": "service_load", "scheduled.rebalance.max.delay.ms": 1000, **more}
        for key, value in words_of("CLIENTS_PROPERTIES").items():
            settings.update({part + key: value for part in ("", "producer.", "consumer.", "admin.")})
        for topic in ("config", "offset", "status"):
            settings[topic + ".storage.topic"] = f"{PREFIX}{name}-{topic}"
            settings[topic + ".storage.replication.factor"] = 3
        path = os.path.join(WORK, f"connect-{number}.properties")
        with open(path, "w", encoding="utf-8") as f:
            f.writelines(f"{k}={v}\n" for k, v in settings.items())
        self.process = subprocess.Popen(java("org.apache.kafka.connect.cli.ConnectDistributed", path),
                                        stdout=sys.stderr)

    def ask(self, path, body=None):
        """What its REST interface answers, or None while it cannot."""
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                return json.load(answer)
        except OSError:
            return None


def connect():
    """Lines of a file through a topic into another file, by two workers of which one leaves."""
    source, sink, topic = (os.path.join(WORK, "connect.in"), os.path.join(WORK, "connect.out"), PREFIX + "lines")
    wanted = [f"line {i}" for i in range(2 * LINES)]

    def write(lines, mode):
        with open(source, mode, encoding="utf-8") as f:
            f.writelines(line + "\n" for line in lines)

    def arrived():
        if not os.path.exists(sink):
            return set()
        with open(sink, encoding="utf-8") as f:
            return set(f.read().splitlines())
    write(wanted[:LINES], "w")
    if os.path.exists(sink):
        os.remove(sink)
    workers = [Worker(i) for i in range(2)]
    try:
        for name, more in (("Source", {"file": source, "topic": topic}), ("Sink", {"file": sink, "topics": topic})):
            config = {"connector.class": f"org.apache.kafka.connect.file.FileStream{name}Connector", **more}
            until(lambda: workers[0].ask("/connectors", {"name": name, "config": config}), f"{name} is made", 90)
        until(lambda: arrived() == set(wanted[:LINES]), "all lines come out")
        until(lambda: workers[1].ask("/connectors") is not None, "the second worker serves")
        end(workers[0].process)
        write(wanted[LINES:], "a")
        until(lambda: arrived() == set(wanted), "the other worker goes on")
    finally:
        for w in workers:
            if w.process.poll() is None:
                end(w.process)
    return f"{2 * LINES} lines from file to file by two workers, one of which left"


def streams(create, produce, consume):
    """Words are counted, at least once, which is the default."""
    lines, counts = PREFIX + "text", PREFIX + "counts"
    create(lines, 3)
    create(counts, 1)
    produce(lines, ["NULL\tNULL\tall words"] * LINES)
    process = subprocess.Popen(java("WordCount", BOOTSTRAP, PREFIX + "words", lines, counts), stdout=sys.stderr)
    try:
        said = consume(counts, 2 * LINES, "--from-beginning", "--formatter-property", "print.key=true")
    finally:
        end(process)
    check({f"all\t{LINES}", f"words\t{LINES}"} <= set(said), f"each word is counted {LINES} times: {said[-3:]}")
    return f"{2 * LINES} words counted"


COMMITTED = ("--from-beginning", "--isolation-level", "read_committed")


def connect_once(create, consume, ends):
    """A file grows while its worker is killed and another one takes over: each line is in the topic once."""
    source, topic = os.path.join(WORK, "connect-once.in"), PREFIX + "lines-once"
    wanted, done = [], threading.Event()

    def write():
        with open(source, "w", encoding="utf-8") as f:
            while not done.wait(0.02):
                wanted.append(f"line {len(wanted)}")
                print(wanted[-1], file=f, flush=True)
    create(topic, 1)
    writer = threading.Thread(target=write)
    writer.start()
    config = {"connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector", "file": source,
              "topic": topic, "exactly.once.support": "required"}
    settings = {"exactly.once.source.support": "enabled", "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000}
    worker = Worker(0, "once", **settings)
    try:
        until(lambda: worker.ask("/connectors", {"name": "Source", "config": config}), "the connector is made", 90)
        until(lambda: ends(topic)[0] > 0, "lines are stored", 60)
        worker.process.kill()
        before = ends(topic)[0]
        worker = Worker(1, "once", **settings)
        until(lambda: ends(topic)[0] > before + 1, "the next worker goes on", 120)
        done.set()
        writer.join()
        got = consume(topic, len(wanted), *COMMITTED)
    finally:
        done.set()
        end(worker.process)
    check(got == wanted, f"each of {len(wanted)} lines once and in order: {len(got)} up to {got[-1:]}")
    return f"a source with exactly.once.support=required: {len(wanted)} lines, each once, though its worker was killed"


def streams_once(create, produce, consume, ends):
    """The program is killed at work and loses its disk: the counts go on from the changelog, and none comes twice."""
    lines, counts, name = PREFIX + "text-once", PREFIX + "counts-once", PREFIX + "words-once"
    total = 200 * LINES
    create(lines, 3)
    create(counts, 1)
    produce(lines, ["NULL\tNULL\tword"] * (total // 2))
    command = java("WordCount", BOOTSTRAP, name, lines, counts, "once")
    process = subprocess.Popen(command, stdout=sys.stderr)
    try:
        until(lambda: ends(counts)[0] > 0, "words are counted", 120)
        produce(lines, ["NULL\tNULL\tword"] * (total // 2))
        process.kill()
        process.wait()
        shutil.rmtree(os.path.join(WORK, name))
        before = ends(counts)[0]
        produce(lines, ["NULL\tNULL\tword"])
        process = subprocess.Popen(command, stdout=sys.stderr)
        until(lambda: ends(counts)[0] > before + 1, "the next one goes on", 120)
        said = consume(counts, total + 1, *COMMITTED)
    finally:
        end(process)
        shutil.rmtree(os.path.join(WORK, name), ignore_errors=True)
    check(said == [str(n + 1) for n in range(total + 1)], f"each count comes once: {len(said)} up to {said[-1:]}")
    return f"exactly_once_v2 and a versioned store: counted to {total + 1} without a gap or a repetition, though " \
           "killed and without its disk"
