#!/usr/bin/env -S python3 -B
"""Prints the table of modules in docs/internals/architecture.md, from walls.py and the purposes below."""
import sys
from collections.abc import Iterator
from pathlib import Path

import walls

ROOT = Path(__file__).resolve().parents[2]
LAYERS = "node", "controlplane", "governance"
NO_MODULE = "governance/clients"
PURPOSES = {
    "admin": "The API thread, which serves the admin API and passes its queries to other threads",
    "admit": "The checks that a produced batch must pass, and the masking of batches",
    "attachments": "The index of a topic's attachments",
    "auditstore": "The files of the audit log, and the ledger of rejected records",
    "backup": "`writ backup`, `writ restore`, and the commands that save a standby's surplus and resync it",
    "broker": "The broker's core: sessions, partitions, coordinators and queues",
    "commands": "The commands that send, read and redrive records",
    "control": "The control thread, which runs Raft, the catalogue and the controller",
    "diagnostics": "The recent diagnostic lines that `writ logs` shows",
    "disk": "The data directory, and the threads that read and write the logs' files",
    "events": "The HTTP API for records",
    "formation": "Whether a node with an empty data directory forms a cluster, joins one or waits",
    "gateway": "The threads that run `events`, `webhook`, `replies` and `mirror`",
    "group": "Consumer groups, share groups and committed offsets",
    "identity": "A node's bundle, and how it joins or forms a cluster",
    "kafka": "The handler of each Kafka request",
    "kafkaclient": "The blocking Kafka client of the commands",
    "log": "The partitions' logs: journal, segments, compaction and repair",
    "main": "Settings, startup and shutdown, and `writ init`, `writ check` and `writ dev`",
    "mirror": "Links, which copy from another cluster, and the copying of a standby site",
    "net": "The sockets and frames of Kafka connections",
    "oidc": "The keys and the sign-in flow of an OpenID Connect issuer",
    "otlp": "The export of spans, metrics and log lines to OpenTelemetry",
    "queue": "The delivery state of one queue on one partition",
    "quota": "The token buckets that throttle clients",
    "recover": "`writ recover`, which forms a cluster from the survivors of a lost majority",
    "replica": "The rules of replication: in-sync replicas, high watermark and divergence",
    "runtime": "The data thread, which runs the broker, and the validation pool",
    "s3": "Credentials, signatures and responses of S3",
    "surveyor": "`writ survey`, which samples the topics of any Kafka cluster",
    "threads": "Worker threads, inboxes and the output of log lines",
    "idindex": "The files that hold the IDs for deduplication, and their filters",
    "tier": "The formats and operations of tiered storage",
    "tierstore": "The threads that perform the operations of tiered storage on a directory or a bucket",
    "timer": "A heap of deadlines",
    "tlsproxy": "The threads that terminate clients' TLS",
    "trace": "The index of the IDs in records, and the timeline of `writ trace`",
    "tracer": "The thread that builds and searches the index of IDs",
    "txn": "Idempotent producers, transactions and deduplication",
    "replies": "The matching of records with the replies that services declare",
    "webhook": "The scheduling and signing of webhook deliveries",
    "wire": "Kafka's messages, record batches and compression",

    "address": "Host names, network addresses and listening sockets",
    "api": "The resources of the admin API",
    "apiclient": "The commands' blocking HTTP client for the admin API",
    "asyncapi": "The import and export of AsyncAPI documents",
    "bodies": "The typed bodies of the API's requests and responses",
    "catalogue": "The cluster's replicated metadata, and its views",
    "cli": "The commands that use the admin API",
    "clientconfig": "The settings with which clients connect, as `writ client-config` prints them",
    "console": "The web console and its embedded files",
    "csv": "The conversion of CSV rows to JSON",
    "decide": "The decision to accept or reject a change of the catalogue",
    "doctor": "The findings of `writ doctor`",
    "documents": "The reading of YAML and JSON files into documents",
    "draft": "The first contract that `writ new topic` prints",
    "fields": "A schema's fields, as a table or a tree",
    "generate": "The code that `writ generate` writes",
    "http": "The HTTP server",
    "httpclient": "The HTTP client for other servers, on libcurl",
    "link": "The connections between the nodes of a cluster, and their certificates",
    "member": "A node's part in the cluster: registration, leases, requests and committed entries",
    "os": "Files, clocks, child processes and the limits of the control group",
    "placement": "The controller's decisions: liveness, leaders and the placement of replicas",
    "raft": "The Raft library, with its storage and messages",
    "registry": "The schema registry that Confluent's clients use",
    "routes": "The declarations of HTTP routes and their parameters",

    "access": "The evaluation of permissions",
    "alarm": "The table of alarms",
    "audit": "Audit records and their hash chain",
    "avro": "Avro schemas and values",
    "base": "The base library of all layers",
    "cel": "The Common Expression Language",
    "flows": "The table of who writes and reads each topic",
    "json": "JSON Schema",
    "jwt": "The validation of JSON Web Tokens",
    "msgpack": "MessagePack values with a JSON Schema",
    "policy": "Contracts and the other documents, their defaults, and the validation of a record",
    "proof": "Signed proofs of stored records",
    "protobuf": "Protobuf schemas and values",
    "protovalidate": "The `buf.validate` options of Protobuf schemas",
    "sasl": "SASL logins",
    "schema": "One interface to the schemas of all formats",
    "sign": "Record signatures",
    "survey": "The findings, drafts and reports of `writ survey`",
    "usage": "The fair division of limits that clients share, and of the memory total",
}


def directories(module: str) -> list[str]:
    return [f"{walls.ROOMS[module][0]}/{name}" for name in walls.DIRECTORIES.get(module, [module])]


def problems(root: Path, purposes: dict[str, str]) -> Iterator[str]:
    yield from (f"the module {name} has no purpose in {Path(__file__).name}" for name in walls.ROOMS.keys() - purposes.keys())
    yield from (f"{name} has a purpose, but is not in walls.py" for name in purposes.keys() - walls.ROOMS.keys())
    listed = {path for module in walls.ROOMS for path in directories(module)}
    yield from (f"{path} has no C file" for path in listed if not any((root / path).rglob("*.c")))
    found = {str(path.parent.relative_to(root)) for layer in LAYERS for path in (root / layer).rglob("*.c")}
    yield from (f"{path} is in no module" for path in found
                if not any(f"{path}/".startswith(f"{known}/") for known in (*listed, NO_MODULE)))


def main() -> None:
    if found := sorted(problems(ROOT, PURPOSES)):
        sys.exit("\n".join(found))
    print("| Module | Directories | Kind | Contents |\n|---|---|---|---|")
    for name in sorted(walls.ROOMS, key=lambda name: (LAYERS.index(walls.ROOMS[name][0]), directories(name))):
        paths = ", ".join(f"`{path}`" for path in directories(name))
        print(f"| `{name}` | {paths} | {'pure' if walls.ROOMS[name][1] else 'shell'} | {PURPOSES[name]} |")


if __name__ == "__main__":
    main()
