"""Hosts in network namespaces, and a relay that carries their IP packets with delay and loss.

A relay is used because many kernels lack netem. This process must have mount and network namespaces of its own.
"""
import collections
import contextlib
import fcntl
import os
import random
import selectors
import socket
import struct
import subprocess
import threading
import time

PREFIX = "198.18"  # reserved for benchmarks by RFC 2544
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
MTU = 9000
RELAY_POLL_S = 0.2


def run(*words):
    subprocess.run(words, check=True)


class Host:
    """The host without a namespace is the test's own."""

    def __init__(self, name, number, directory, has_namespace):
        self.name, self.number, self.generation = name, number, 1
        self.names_file = directory / f"{name}.hosts"
        self.names_file.touch()
        self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
        self.ip = ("ip", "-netns", name) if has_namespace else ("ip",)
        if has_namespace:
            run("ip", "netns", "add", name)
            run("ip", "link", "set", name, "netns", name)
        run(*self.ip, "link", "set", "lo", "up")
        run(*self.ip, "link", "set", name, "mtu", str(MTU), "up")
        self.configure()

    @property
    def address(self):
        return f"{PREFIX}.{self.number}.{self.generation}"

    def configure(self):
        run(*self.ip, "address", "flush", "dev", self.name)
        run(*self.ip, "address", "add", f"{self.address}/16", "dev", self.name)

    def start(self, words, **options):
        enter = ["ip", "netns", "exec", self.name, "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', self.names_file]
        return subprocess.Popen([*enter, *words], **options)

    def learn(self, addresses):
        """Overwrites the file in place and with the same length, because resolvers may be reading it."""
        lines = [f"127.0.0.1 localhost {socket.gethostname()}\n", *(f"{address:15} {name}\n" for name, address in addresses.items())]
        with self.names_file.open("r+") as file:
            file.write("".join(lines))


class Network:
    """Packets between two named hosts are delayed, and some are lost. Those of the test's own host are not."""

    def __init__(self, names, directory, delay_s, loss):
        self.own = Host("test", 1, directory, has_namespace=False)
        self.hosts = {name: Host(name, number, directory, has_namespace=True) for number, name in enumerate(names, 2)}
        self.delay_s, self.loss = delay_s, loss
        self.cuts, self.is_open = frozenset(), True
        self.publish(self.hosts.values())
        self.relay = threading.Thread(target=self.carry, daemon=True)
        self.relay.start()

    def close(self):
        self.is_open = False
        self.relay.join()
        for host in self.own, *self.hosts.values():
            os.close(host.device)
        for name in self.hosts:
            run("ip", "netns", "delete", name)

    def cut(self, host, others):
        """Drops all packets between them, without an ICMP error."""
        self.cuts |= {pair for other in others for pair in ((host, other), (other, host))}

    def heal(self):
        self.cuts = frozenset()

    def renumber(self, host, caching, cache_s):
        """Packets to the old address vanish. The caching hosts resolve the name to it for another cache_s."""
        host.generation += 1
        host.configure()
        self.publish(other for other in self.hosts.values() if other not in caching)
        addresses = self.addresses()
        expiry = threading.Timer(cache_s, lambda: [other.learn(addresses) for other in caching])
        expiry.daemon = True
        expiry.start()

    def addresses(self):
        return {name: host.address for name, host in self.hosts.items()}

    def publish(self, hosts):
        self.owners = {socket.inet_aton(host.address): host for host in (self.own, *self.hosts.values())}
        for host in hosts:
            host.learn(self.addresses())

    def carry(self):
        chance, in_flight = random.Random(1), collections.deque()
        with selectors.DefaultSelector() as selector:
            for host in self.own, *self.hosts.values():
                selector.register(host.device, selectors.EVENT_READ)
            while self.is_open:
                for key, _ in selector.select(in_flight[0][0] - time.monotonic() if in_flight else RELAY_POLL_S):
                    packet = os.read(key.fd, MTU)
                    source, target = self.owners.get(packet[12:16]), self.owners.get(packet[16:20])
                    if packet[0] >> 4 != 4 or not source or not target or (source, target) in self.cuts:
                        continue
                    if self.own in (source, target):
                        deliver(target, packet)
                    elif chance.random() >= self.loss:
                        in_flight.append((time.monotonic() + self.delay_s, target, packet))
                while in_flight and in_flight[0][0] <= time.monotonic():
                    deliver(*in_flight.popleft()[1:])


def deliver(host, packet):
    with contextlib.suppress(OSError):  # a full queue loses the packet
        os.write(host.device, packet)
