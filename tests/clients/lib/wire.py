"""The few requests by which the driver itself looks at a cluster, without any client's library: where a
partition is led, who coordinates a group, and how the first batch of a partition is stored."""
import random
import socket
import struct

NO_NODE = -1
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


class NotThere(Exception):
    """The cluster gave no useful answer."""


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        got = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return got if len(got) > 1 else got[0]

    def text(self):
        n = self.take("h")
        if n < 0:
            return None
        self.at += n
        return self.data[self.at - n:self.at].decode()

    def many(self, read):
        return [read() for _ in range(self.take("i"))]


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def ask(address, key, version, body, timeout_s=5):
    """One request with header version 1, one answer with header version 0."""
    host, port = address.rsplit(":", 1)
    number = random.randrange(1 << 30)
    request = struct.pack(">hhi", key, version, number) + text("clients-driver") + body
    with socket.create_connection((host, int(port)), timeout_s) as s:
        s.sendall(struct.pack(">i", len(request)) + request)
        with s.makefile("rb") as f:
            size = struct.unpack(">i", f.read(4))[0]
            answer = Reader(f.read(size))
    if answer.take("i") != number:
        raise NotThere("the answer of another request")
    return answer


def anyone(bootstrap, key, version, body, timeout_s=5):
    """The same, of the first of these nodes that answers."""
    last = None
    for address in bootstrap.split(","):
        try:
            return ask(address, key, version, body, timeout_s)
        except (OSError, struct.error) as e:
            last = e
    raise NotThere(f"no node of {bootstrap} answers: {last}")


def placement(bootstrap, topic=None):
    """({node id: address}, [(partition, leader's id, replicas)]) by Metadata 1, for one topic or all."""
    r = anyone(bootstrap, 3, 1, struct.pack(">i", 1) + text(topic) if topic else struct.pack(">i", -1))
    nodes = {}
    for _ in range(r.take("i")):
        node, host, port = r.take("i"), r.text(), r.take("i")
        r.text()  # rack
        nodes[node] = f"{host}:{port}"
    r.take("i")  # controller
    partitions = []
    for _ in range(r.take("i")):
        r.take("h"), r.text(), r.take("b")
        for _ in range(r.take("i")):
            _, number, leader = r.take("hii")
            replicas, _ = r.many(lambda: r.take("i")), r.many(lambda: r.take("i"))
            partitions.append((number, leader, replicas))
    return nodes, partitions


def metadata(bootstrap, topic):
    """({node id: address}, {partition: leader's id})"""
    nodes, partitions = placement(bootstrap, topic)
    return nodes, {number: leader for number, leader, _ in partitions}


def has_preferred_leaders(bootstrap):
    return all(leader == replicas[0] for _, leader, replicas in placement(bootstrap)[1])


def coordinator(bootstrap, group):
    """The id of the node that coordinates the group, or NO_NODE, by FindCoordinator 0."""
    r = anyone(bootstrap, 10, 0, text(group))
    error, node = r.take("hi")
    return NO_NODE if error else node


def is_settled(bootstrap, topic):
    """Has partition 0 no open transaction? By ListOffsets 2, with both isolation levels."""
    nodes, leaders = metadata(bootstrap, topic)
    ends = set()
    for isolation in 1, 0:
        body = struct.pack(">ibi", -1, isolation, 1) + text(topic) + struct.pack(">iiq", 1, 0, -1)
        ends.add(ask(nodes[leaders[0]], 2, 2, body, 60).data[-8:])
    return len(ends) == 1


def reassign(bootstrap, topic, replicas):
    """Sets the replicas of partition 0, by AlterPartitionReassignments 0, whose lengths are compact."""
    body = struct.pack(">bibb", 0, 30000, 2, len(topic) + 1) + topic.encode()
    body += struct.pack(f">bib{len(replicas)}i3x", 2, 0, len(replicas) + 1, *replicas)
    anyone(bootstrap, 45, 0, body, 60)


def records(bootstrap, topic, partition=0):
    """The first megabyte of a partition's batches, by Fetch 4."""
    nodes, leaders = metadata(bootstrap, topic)
    if leaders.get(partition) not in nodes:
        raise NotThere(f"{topic}-{partition} has no leader")
    body = struct.pack(">iiiibi", -1, 1000, 1, 1 << 20, 0, 1) + text(topic)
    body += struct.pack(">iiqi", 1, partition, 0, 1 << 20)
    r = ask(nodes[leaders[partition]], 1, 4, body)
    r.take("i"), r.take("i"), r.text(), r.take("i")
    _, error, _, _ = r.take("ihqq")
    if error:
        raise NotThere(f"{topic}-{partition} cannot be read: error {error}")
    r.many(lambda: r.take("qq"))
    size = r.take("i")
    return r.data[r.at:r.at + max(size, 0)]


def batches(bootstrap, topic, partition=0):
    """{codec, producer_id} of each batch in the first megabyte of a partition, as stored."""
    data, at, found = records(bootstrap, topic, partition), 0, []
    while at + 61 <= len(data):
        _, length, _, magic, _, attributes, _, _, _, producer = struct.unpack_from(">qiibIhiqqq", data, at)
        if magic != 2:
            raise NotThere(f"a batch of version {magic}")
        found.append({"codec": CODECS[attributes & 7], "producer_id": producer})
        at += 12 + length
    return found
