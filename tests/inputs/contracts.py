"""Scenarios that take contracts through their life with the command: schemas in many files, AsyncAPI, and documents."""
import base64
import json
from typing import Any

import model
import rules
import schemas
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from session import Session

REFERENCES_MAX = 256  # docs/reference/limits.md

RANDOM_MASK = "--accept", "reveals-data"  # randomly chosen fields can leave holes in a mask


def schema_tree(s: Session, form: str) -> None:
    r, name = s.r, f"{s.name}.orders"
    records, by_id = model.tree(r, s.size(12, 28)), r.random() < 0.5
    root, count = records[0], min(64, s.size(5, 8))
    probe = {**model.value(r, root, s.size(10, 20)), "id": "probe"}
    contract = {"format": form, "schema": s.write_schemas(form, records, by_id), "compatibility": "FULL_TRANSITIVE",
                "accept": "compatible", "examples": [schemas.as_json(form, root, model.value(r, root, 10)) for _ in range(3)]}
    if form in ("avro", "protobuf"):
        contract["framing"] = r.choice(("confluent", "header"))
    s.write_yaml("topic.yaml", {"kind": "Topic", "name": name, "team": s.name, "value": contract,
                                "rules": rules.rules(r, root, probe, count, 4 if s.scale == 1 else 12)})
    limit = r"\b256 (references|files)" if len(records) > REFERENCES_MAX else ""
    s.writ("check", "-f", "topic.yaml", limit=limit)
    s.writ("apply", "-f", "topic.yaml")

    def values() -> list[Any]:
        return [schemas.as_json(form, root, model.value(r, root, s.size(1, 20))) for _ in range(10)]
    first = schemas.as_json(form, root, probe)
    s.send_and_read(name, [first, *values()])
    wrong = json.dumps(schemas.as_json(form, root, {**probe, "id": "wrong"}))
    assert f"rules#rule-{count - 1}" in s.writ("send", name, "-o", "json", stdin=wrong, status=1)
    s.writ("send", name, "--generate", "10", "--seed", str(r.randrange(1000)), stdin="y\n")

    model.evolve(r, records)
    s.write_schemas(form, records, by_id)
    s.writ("plan", "-f", "topic.yaml", "--sample", "20")
    s.writ("apply", "-f", "topic.yaml")
    s.send_and_read(name, values())
    assert s.writ("read", name, "--from", "start", "-o", "json").count("\n") == 31
    s.check_exports()
    s.check_python("--team", s.name, *(["--asyncio"] if form != "protobuf" and r.random() < 0.5 else []))

    hidden = ["/id", *(f"/{f.name}" for f in r.sample(root.fields[1:], 2))]
    topic = {"kind": "Topic", "name": name, "team": s.name, "value": contract, "personal": {"mode": "mask", "fields": hidden}}
    s.write_yaml("topic.yaml", topic)
    s.writ("apply", "-f", "topic.yaml", *RANDOM_MASK)
    reader = s.http("POST", "/v1/tokens", {"name": s.name, "role": "consumer"}, 201)["token"]
    masked = json.loads(s.writ("read", name, "--from", "start", "-o", "json", token=reader).split("\n")[0])["value"]
    assert masked.get("id") != "probe"
    assert all(masked[key] == item for key, item in first.items() if f"/{key}" not in hidden)

    r.choice(records).fields.append(model.Field("needed", "int", "required"))
    if form == "protobuf":  # which has no required fields
        root.fields[0].shape, root.fields[0].kind = "required", "double"
    s.write_schemas(form, records, by_id)
    s.write_yaml("topic.yaml", {**topic, "value": {**contract, "examples": []}})
    assert "breaks-schema" in s.writ("plan", "-f", "topic.yaml", "-o", "json", status=1)
    s.write("drafted.yaml", s.writ("new", "topic", f"{s.name}.drafted", "--team", s.name, "--from", contract["schema"]))
    s.writ("delete", "topic", name, "--accept", "loses-records", "--now")


def deepest_mask(s: Session) -> None:
    """The search for this replacement recurses as deeply as the limits allow, on the stack of a node's thread."""
    levels, name = 120, f"{s.name}.deep"
    definitions: dict[str, Any] = {
        f"d{i}": {"type": "object", "required": ["x"], "properties": {"x": {"$ref": f"#/$defs/d{i + 1}"}}} for i in range(levels)}
    definitions[f"d{levels}"] = {"type": "string", "allOf": [{"minLength": 1}] * 750}
    schema = {"type": "object", "required": ["hidden"], "$defs": definitions,
              "properties": {"hidden": {"$ref": "#/$defs/d0"}, "shown": {"type": "string"}}}
    s.write_yaml("topic.yaml", {"kind": "Topic", "name": name, "team": s.name, "personal": {"mode": "mask", "show": ["/shown"]},
                                "value": {"format": "json", "schema": json.dumps(schema)}})
    s.writ("apply", "-f", "topic.yaml")
    s.writ("send", name, stdin='{"shown":"a","hidden":' + '{"x":' * levels + '"secret"' + "}" * (levels + 1))
    reader = s.http("POST", "/v1/tokens", {"name": s.name, "role": "consumer"}, 201)["token"]
    masked = json.loads(s.writ("read", name, "--from", "start", "-o", "json", token=reader))["value"]
    assert masked["shown"] == "a" and "x" in masked["hidden"] and "secret" not in json.dumps(masked)


def asyncapi(s: Session) -> None:
    """Channels with several messages, whose schemas are components or files, and whose headers are in traits."""
    r, is_3 = s.r, s.r.random() < 0.5
    components: dict[str, Any] = {"schemas": {}, "messages": {}, "messageTraits": {
        "traced": {"headers": {"type": "object", "properties": {"tenant": {"type": "string"}}}}}}
    shared = model.tree(r, s.size(8, 16), "shared")
    s.write_schemas("json", shared)
    channels, tried = {}, []
    for i in range(s.size(4, 8)):
        form, name, messages = r.choice(("json", "json", "avro", "protobuf")), f"{s.name}.channel-{i}", {}
        for k in range(r.randint(1, 3) if form == "json" else 1):
            records = model.tree(r, r.randint(1, 5), f"c{i}m{k}")
            root, key = records[0], f"Message{i}x{k}"
            message: dict[str, Any] = {"name": key, "summary": model.sentence(r, 10), "traits": [{"$ref": "#/components/messageTraits/traced"}]}
            if form == "json":
                model.add_field(r, root, r.choice(shared))

                def reference(record: model.Record) -> str:
                    return "./" + record.path("json") if record in shared else f"#/components/schemas/{record.full_name}"
                components["schemas"].update({record.full_name: schemas.json_schema(record, reference) for record in records})
                schema = components["schemas"][root.full_name]
                schema["properties"]["type"] = {"const": key}
                schema["required"].append("type")
                message["payload"] = {"$ref": reference(root)}
            else:
                described = {"schemaFormat": {"avro": "application/vnd.apache.avro;version=1.9.0",
                                              "protobuf": "application/vnd.google.protobuf;version=3"}[form]}
                schema = {"$ref": s.write_schemas(form, records)}
                message.update({"payload": {**described, "schema": schema}} if is_3 else {**described, "payload": schema})
            components["messages"][key], messages[key] = message, {"$ref": f"#/components/messages/{key}"}
            value = schemas.as_json(form, root, model.value(r, root, 20))
            tried.append((name, {**value, "type": key} if form == "json" else value))
        listed = list(messages.values())
        channels[name] = {"address": name, "messages": messages} if is_3 else {
            "subscribe": {"message": {"oneOf": listed} if len(listed) > 1 else listed[0]}}
    s.write_yaml("api.yaml", {"asyncapi": "3.0.0" if is_3 else "2.6.0", "info": {"title": s.name, "version": "1"},
                              "channels": channels, "components": components})
    s.writ("apply", "-f", "api.yaml", "--team", s.name)
    s.writ("diff", "-f", "api.yaml", "--team", s.name)
    for name, value in r.sample(tried, 3):
        s.send_and_read(name, [value])
    s.check_exports()
    s.check_python("-f", "api.yaml", "--team", s.name)
    for name in channels:
        s.http("DELETE", f"/v1/topics/{name}?accept=loses-records&now=true", status=204)


def document(s: Session, kind: str, i: int, topics: list[str]) -> dict[str, Any]:
    r, name = s.r, f"{s.name}.{kind.lower()}-{i}"

    def some(most: int, prefix: str = "") -> list[str]:
        return sorted(f"{prefix}{r.choice(model.WORDS)}-{k}" for k in range(r.randint(1, min(most, s.size(2, 20)))))
    made: dict[str, Any] = {"kind": kind, "name": name}
    used = sorted(r.sample(topics, min(len(topics), r.randint(1, 20))))
    if kind == "Topic":
        record = model.tree(r, 1)[0]
        made.update(team=s.name, description=model.sentence(r, 100), tags={tag: model.sentence(r, 4) for tag in some(64)},
                    headers={"required": some(32)}, value={"format": "json", "schema": schemas.json_schema(record, lambda _: "#")},
                    rules=rules.rules(r, record, model.value(r, record, 1), 2, 3))
        if r.random() < 0.4:
            made["personal"] = {"mode": "mask", "fields": sorted(f"/{f.name}" for f in r.sample(record.fields, 2))}
    elif kind == "Team":
        made.update(contact=model.sentence(r, 4), members=some(200, name))
    elif kind == "Producer":
        keys = [{"id": key, "public_key": public_key(r.randbytes(32))} for key in some(6)]
        made.update(team=s.name, topics=used, keys=keys, groups=some(200, name))
    elif kind == "Grant":
        made.update(principals=some(200), topics=used, groups=some(200, name), role=r.choice(("consumer", "producer", "viewer")))
    elif kind == "Quota":
        made.update(principal=name, description=model.sentence(r, 20), mutations=r.randint(1, 1000))
    else:
        made.update(prefix=f"{s.name}.topic-{i}", required=["/description"], formats=["json"],
                    rules=[{"name": "sized", "expression": f"size(headers) < {r.randint(300, 400)}"}])
    return made


def public_key(secret: bytes) -> str:
    return base64.urlsafe_b64encode(Ed25519PrivateKey.from_private_bytes(secret).public_key().public_bytes(
        Encoding.Raw, PublicFormat.Raw)).decode().rstrip("=")


def contains(whole: Any, part: Any) -> bool:
    """The cluster adds defaults to a document, and prints its schema as text."""
    if isinstance(part, dict):
        whole = json.loads(whole) if isinstance(whole, str) else whole
        return isinstance(whole, dict) and all(key in whole and contains(whole[key], item) for key, item in part.items())
    if isinstance(part, list):
        return len(whole) == len(part) and all(map(contains, whole, part))
    return bool(whole == part)


def documents(s: Session) -> None:
    """A repository of documents of many kinds, which is applied, changed, and pruned."""
    r, topics = s.r, [f"{s.name}.topic-{i}" for i in range(s.size(15, 25))]
    counts = {"Topic": len(topics), **{kind: s.size(3, 8) for kind in ("Team", "Producer", "Grant", "Quota", "Policy")}}
    made = [document(s, kind, i, topics) for kind, count in counts.items() for i in range(count)]
    s.write_yaml("all/team.yaml", {"kind": "Team", "name": s.name})
    for is_first in True, False:
        files: list[list[Any]] = [[] for _ in range(3 * s.scale)]
        for i, one in enumerate(made):
            files[i % len(files)].append(one)
        for i, file in enumerate(files):
            s.write_yaml(f"all/part-{i % 4}/{i}.yaml", *file)
        s.writ("check", "-f", "all", *([] if is_first else ["--against", "export.yaml"]), *RANDOM_MASK)
        s.writ("apply", "-f", "all", *RANDOM_MASK)
        exported = {(one["kind"], one["name"]): one for one in json.loads(s.writ("export", "-o", "json"))["documents"]}
        for one in made:
            assert contains(exported[one["kind"], one["name"]], one), f"wrote {one}\nread {exported[one['kind'], one['name']]}"
        s.check_exports()
        s.write("export.yaml", s.writ("export"))
        for one in r.sample(made, len(made) // 3):
            if one["kind"] == "Topic":
                one["description"] = model.sentence(r, 100)
                one["value"]["schema"]["title"] = "Changed"
            elif one["kind"] in ("Team", "Grant", "Quota"):
                one.update(document(s, one["kind"], int(one["name"].rpartition("-")[2]), topics))
    for words in ("topic", "list"), ("personal", "list"), ("describe", "topic", r.choice(topics)), ("audit",):
        s.writ(*words)
    s.writ("apply", "-f", "all/team.yaml", "--prune", "--scope", f"{s.name}.")
    assert not any(one["name"].startswith(f"{s.name}.") for one in json.loads(s.writ("export", "-o", "json"))["documents"])
