"""TCP proxies on loopback that delay all data, in a process of their own. They limit no bandwidth."""
import asyncio
import contextlib
import multiprocessing
import socket

CHUNK_BYTES, CHUNKS_MAX = 1 << 20, 1024


async def carry(source, target, delay_s, carried):
    loop, queue = asyncio.get_running_loop(), asyncio.Queue(CHUNKS_MAX)

    async def receive():
        buffer = memoryview(bytearray(CHUNK_BYTES))
        with contextlib.suppress(OSError):
            while n := await loop.sock_recv_into(source, buffer):
                await queue.put((loop.time() + delay_s, bytes(buffer[:n])))
        await queue.put(None)

    receiver = asyncio.create_task(receive())
    with contextlib.suppress(OSError):
        while chunk := await queue.get():
            await asyncio.sleep(chunk[0] - loop.time())
            await loop.sock_sendall(target, chunk[1])
            carried.value += len(chunk[1])
        target.shutdown(socket.SHUT_WR)
    receiver.cancel()
    await asyncio.wait([receiver])


async def connect(client, port, delay_s, carried):
    await asyncio.sleep(2 * delay_s)  # TCP's handshake
    with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", port)) as server:
        for end in client, server:
            end.setblocking(False)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await asyncio.gather(carry(client, server, delay_s, carried), carry(server, client, delay_s, carried))


async def serve(listeners, delay_s, carried):
    async def accept(port, listener):
        listener.setblocking(False)
        while True:
            client, _ = await asyncio.get_running_loop().sock_accept(listener)
            tasks.create_task(connect(client, port, delay_s, carried))

    async with asyncio.TaskGroup() as tasks:
        for port, listener in listeners.items():
            tasks.create_task(accept(port, listener))


@contextlib.contextmanager
def delayed(urls, round_trip_ms):
    """Yields a URL for each of the given ones, and a shared counter of the bytes carried."""
    listeners = {int(url.rpartition(":")[2]): socket.create_server(("127.0.0.1", 0)) for url in urls}
    fork = multiprocessing.get_context("fork")
    carried = fork.RawValue("q")
    process = fork.Process(target=lambda: asyncio.run(serve(listeners, round_trip_ms / 2000, carried)), daemon=True)
    process.start()
    try:
        yield [f"http://127.0.0.1:{s.getsockname()[1]}" for s in listeners.values()], carried
    finally:
        process.kill()
        process.join()
        for listener in listeners.values():
            listener.close()
