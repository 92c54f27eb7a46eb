"""tests/bench/run_concurrency starts it."""
import asyncio
import importlib
import os
import random
import subprocess
import sys
import time
from typing import Any

from measuring import TIMEOUT_S, BenchNode

HANDLER_S, CONCURRENCY, RATIO_MIN = 0.05, 100, 50
RECORDS, KEYS = 10_000, 1000
ORDER = {"title": "Order", "type": "object", "required": ["total"], "properties": {"total": {"type": "integer"}}}


async def rate(package: Any, orders: Any, node: BenchNode, concurrency: int, count: int) -> float:
    """From the start of the first handler to the end of the last."""
    consumer = package.Consumer(node.status, group=f"g{concurrency}", concurrency=concurrency)
    starts: list[float] = []
    ends: list[float] = []

    async def handle(_: Any) -> None:
        starts.append(time.monotonic())
        await asyncio.sleep(HANDLER_S)
        ends.append(time.monotonic())
        if len(ends) == count:
            consumer.stop()
    consumer.on(orders.TOPIC)(handle)
    await asyncio.wait_for(consumer.run(), TIMEOUT_S)
    return len(ends) / (ends[-1] - starts[0])


def generate_package(node: BenchNode) -> None:
    node.new_topic("json", ORDER, "freight.orders")
    subprocess.run(node.command("generate", "python", f"{node.base}/package", "--asyncio"), capture_output=True, check=True)
    sys.path.append(f"{node.base}/package")


async def measure(node: BenchNode) -> bool:
    package, orders = importlib.import_module("package"), importlib.import_module("package.freight_orders")
    keys = random.Random(1).choices(range(KEYS), k=RECORDS)
    async with package.Producer(node.status) as producer:
        await asyncio.gather(*(producer.send(orders.Order(total=key), key=str(key)) for key in keys))
    single, many = await rate(package, orders, node, 1, 100), await rate(package, orders, node, CONCURRENCY, RECORDS)
    print(f"{single:.1f} records a second by default, and {many:.0f} with concurrency={CONCURRENCY}: "
          f"{many / single:.0f} times as many; the target is {RATIO_MIN}")
    return many / single >= RATIO_MIN


if __name__ == "__main__":
    with BenchNode(os.environ["WRIT_BINARY"]) as started:
        started.set_up()
        generate_package(started)
        is_met = asyncio.run(measure(started))
    sys.exit(0 if is_met else 1)
