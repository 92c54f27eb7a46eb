"""A client that takes a new group ID for each job."""
from node import Node
from support.raw_client import Client


def abandon_groups(n: Node, topic: str) -> None:
    """Creates more groups than fit into 1 MiB. A refused commit is repeated until an older group has become idle."""
    with Client(n) as c:
        for i in range(400):
            c.commit(f"job-{i:03}-" + "x" * 990, topic, 0, 0)
