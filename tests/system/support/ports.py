"""Ports for a program that a test starts later, or stops and starts again.

A port from bind(0) does not do for that: once it is closed, the kernel can give it to any other socket. These ports lie
below the kernel's range, and below those of deploy/dev-cluster. tests/lib/free_port.h takes them in the same way.
"""
import random
import socket

STEMS = iter(random.sample(range(1100, 2000), 900))
RESERVED = []


def is_free(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) != 0


def reserve(stem):
    """Keeps other test processes from the stem until this one ends, by an abstract socket of that name."""
    s = socket.socket(socket.AF_UNIX)
    try:
        s.bind(f"\0writ-test-ports-{stem}")
    except OSError:
        s.close()
        return False
    RESERVED.append(s)
    return True


def port_stem():
    """With 1, 2 or 3 behind it a free port, and another one each time."""
    return next(stem for stem in STEMS if reserve(stem) and all(is_free(stem * 10 + n) for n in (1, 2, 3)))


def free_ports(count):
    stems = [port_stem() for _ in range(0, count, 3)]
    return [stem * 10 + last for stem in stems for last in (1, 2, 3)][:count]


def free_port():
    return free_ports(1)[0]


def free_address():
    return f"127.0.0.1:{free_port()}"
