"""writ check: a folder of thirty contracts judged without a node, as its teams would change it."""
import json
import os
import subprocess
import sys
import tempfile

from framing import TEAM
from pages import FENCED, text_of, typed

from node import BINARY, Node, main, wait

TOPIC = """kind: Topic
name: shop.t{0}
team: orders
value:
  format: json
  schema: ./t{0}.schema.json
  compatibility: BACKWARD
"""


def write(folder, name, text):
    with open(os.path.join(folder, name), "w", encoding="utf-8") as f:
        f.write(text)


def contracts(folder, required=("id",), title="T"):
    for i in range(30):
        write(folder, f"t{i}.yaml", TOPIC.format(i))
        write(folder, f"t{i}.schema.json", json.dumps(
            {"title": title, "required": list(required if i == 7 else ["id"]), "properties": {"id": {"type": "string"}}}))


def run(*words, **env):
    done = subprocess.run([BINARY, *words], env=dict(os.environ, **env), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=60, check=False)
    return done.returncode, done.stdout


def test_thirty_contracts():
    """One typo, one breaking change, one harmless one; a node says the same."""
    with tempfile.TemporaryDirectory() as before, tempfile.TemporaryDirectory() as now, Node() as n:
        contracts(before)
        status, told = run("check", "-f", before)
        assert status == 0 and "30 to create" in told, told
        contracts(now, title="harmless")
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and "no team orders" in told, told  # it is in neither
        write(before, "team.yaml", "kind: Team\nname: orders\n")
        status, told = run("check", "-f", now, "--against", before)
        assert status == 0 and "30 to update" in told and "impact" not in told, told
        contracts(now, required=("id", "channel"))
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and told.count("breaks-schema)") == 1 and "t7.yaml:6 /value/schema" in told, told
        assert run("apply", "-f", before, "--data", n.data)[0] == 0
        status, planned = run("plan", "-f", now, "--data", n.data)
        assert status == 1 and planned.split("refused:")[1] == told.split("refused:")[1], (told, planned)
        assert run("check", "-f", now, "--against", before, "--accept", "breaks-schema")[0] == 0
        write(now, "t7.yaml", TOPIC.format(7) + '  examples: [{"id": "1"}]\n')  # it lacks the new field, too
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and "example.invalid" in told and "breaks-schema" in told, told
        write(now, "t3.yaml", TOPIC.format(3).replace("team:", "taem:"))
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and 't3.yaml:3 /taem: Topic has no field "taem"; did you mean "team"?' in told, told
        assert run("check", "-f", now + "/none")[0] == 2


def test_who_is_touched():
    """plan tells who reads the topic, and how many stored records the new schema would refuse; a node is away."""
    with tempfile.TemporaryDirectory() as folder, Node("--nodes", "3") as n:
        contracts(folder)
        write(folder, "rest.yaml", """kind: Team
name: orders
---
kind: Producer
name: web
team: orders
topics: [shop.*]
principals: [anonymous]
""")
        write(folder, "t7.yaml", TOPIC.format(7) + "partitions: 3\nreplicas: 3\n")
        env = {"WRIT_TOKEN": n.status["token"], "WRIT_SERVER": ",".join(node["admin"] for node in n.status["nodes"])}
        status, told = run("apply", "-f", folder, **env)
        assert status == 0, told
        lines = [json.dumps({"id": str(i), **({"channel": "web"} if i % 4 else {})}) for i in range(200)]
        for i in range(3):  # evenly: who reads 150 has then read of each partition, and committed there
            n.produce("shop.t7", lines[i::3], "-p", str(i))
        n.kcat("-G", "billing", "shop.t7", "-c", "150", "-o", "beginning", "-X", "auto.offset.reset=earliest")
        write(folder, "t7.schema.json", json.dumps(
            {"title": "T", "required": ["id", "channel"],
             "properties": {"id": {"type": "string"}, "channel": {"type": "string"}}}))
        n.call("kill", "3")
        readers = "read by the groups billing (has not read 50 records yet)"
        # Another node takes the group over.
        wait(lambda: readers in run("plan", "-f", folder, **env)[1], 60, lambda: (
            run("plan", "-f", folder, **env)[1], run("get", "groups", "billing", "-o", "json", **env)[1]))
        status, told = run("plan", "-f", folder, "--sample", "100", **env)
        assert status == 1 and "breaks-schema" in told, told
        assert "of the last 100 records the new schema would refuse " in told, told
        assert "of senders that do not sign; the first is at partition " in told, told
        assert readers in told, told
        status, told = run("delete", "topic", "shop.t7", **env)
        assert status == 1 and "200 records" in told and readers in told, told


def test_references():
    """Only a cluster has what they name: the schema is left out, and said to be; the rest is judged."""
    def check(value, *words, **rest):
        write(now, "t.yaml", json.dumps({"kind": "Topic", "name": "t", "team": "orders", "type": "order-paid", **rest,
                                         "value": {"compatibility": "FULL", **value}}))
        return run("check", "-f", now, *words)

    schemas = {"json": ({"$ref": "money#/$defs/sum"}, {"type": "object", "required": ["sum"]}),
               "avro": ({"type": "record", "name": "Paid", "fields": [{"name": "sum", "type": "money"}]},
                        {"type": "record", "name": "Paid", "fields": [{"name": "sum", "type": "int"}]}),
               "protobuf": ('syntax = "proto3"; package p; import "money"; message Paid { Money sum = 1; }',
                            'syntax = "proto3"; package p; message Paid { int32 sum = 1; }')}
    with tempfile.TemporaryDirectory() as before, tempfile.TemporaryDirectory() as now:
        write(before, "team.yaml", json.dumps(TEAM))
        for name, (part, whole) in schemas.items():
            alone = {"format": name, "schema": whole, "examples": [{"sum": 1}]}
            refers = {**alone, "schema": part, "references": {"money": "money@1"}}
            status, told = check(refers)
            assert status == 0 and "not judged: Topic t" in told and "1 to create" in told, told
            status, told = check(refers, key={"format": "avro", "schema": {"type": "nothing"}})
            assert status == 1 and "/key/schema" in told, told
            for was, value in (alone, refers), (refers, refers), (refers, alone):
                check(was, partitions=2)
                os.replace(os.path.join(now, "t.yaml"), os.path.join(before, "t.yaml"))
                status, told = check(value, "--against", before, partitions=3)
                assert status == 0 and "not judged" in told and "/value/" not in told, told
                status, told = check(value, "--against", before, partitions=1)
                assert status == 1 and "/partitions" in told, told
            status, told = check({**alone, "examples": [[]]}, "--against", before, partitions=2)
            assert status == 1 and "example.invalid" in told, told


def test_what_generate_says_to_install():
    """pip takes a bare name for a package on the index."""
    with tempfile.TemporaryDirectory() as folder, Node() as n:
        write(folder, "t.yaml", json.dumps(TEAM) + "\n---\n" + TOPIC.format(0).replace("./t0.schema.json", "{type: object}"))
        assert run("apply", "-f", folder, "--data", n.data)[0] == 0
        for given, path in ("gpk", "./gpk"), ("./gpk", "./gpk"), (folder + "/gpk", folder + "/gpk"):
            told = subprocess.check_output([BINARY, "generate", "python", given, "--data", n.data], cwd=folder, text=True)
            assert told.endswith(f"pip install {path}\n"), told


def test_the_page():
    """docs/guides/contracts-in-git.md, typed as it stands."""
    lines = "".join(m[2] for m in FENCED.finditer(text_of("docs/guides/contracts-in-git.md")) if m[1] == "sh")
    with tempfile.TemporaryDirectory() as folder:
        told = typed(lines, folder)
        assert "1 to create" in told and "BACKWARD: at /required: asks for channel" in told, told


if __name__ == "__main__":
    main(sys.modules[__name__])
