"""A listener of each node, behind a proxy that delays every response."""
import contextlib
import socket
import threading
import time

from support.ports import port_stem

DELAY_S = 0.005
NODES = (1, 2, 3)


def copy(source: socket.socket, sink: socket.socket, delay_s: float) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 20):
            time.sleep(delay_s)
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def forward(client: socket.socket, port: int) -> None:
    with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
        for end in client, node:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=copy, args=(client, node, 0), daemon=True).start()
        copy(node, client, DELAY_S)


def serve(server: socket.socket, port: int) -> None:
    while True:
        threading.Thread(target=forward, args=(server.accept()[0], port), daemon=True).start()


def start() -> tuple[str, str]:
    """Returns the nodes' setting and the clients' bootstrap address. The proxy runs until the process exits."""
    front = port_stem()
    servers = {node: socket.create_server(("127.0.0.1", int(f"{front}{node}"))) for node in NODES}
    back = port_stem()
    for node, server in servers.items():
        threading.Thread(target=serve, args=(server, int(f"{back}{node}")), daemon=True).start()
    return (f"listener=delayed=127.0.0.1:{back}%i advertise=127.0.0.1:{front}%i",
            ",".join(f"127.0.0.1:{front}{node}" for node in NODES))
