"""A scenario of schema registry calls on subjects that refer to each other, compared with a model of the registry."""
import json
from typing import Any

import model
import schemas
from session import AtLimit, Session

REFERENCES_MAX = 200  # docs/reference/limits.md


class Subjects:
    def __init__(self, s: Session, form: str) -> None:
        self.s, self.form = s, form
        self.records = model.tree(s.r, s.size(8, 22), s.name)
        self.versions: dict[model.Record, list[tuple[int, dict[str, Any]]]] = {record: [] for record in self.records}

    def body(self, record: model.Record) -> dict[str, Any]:
        """References stay at version 1, so that no schema reaches two versions of one type."""
        return {"schemaType": self.form.upper(), "schema": schemas.text(self.form, record, by_id=True), "references": [
            {"name": schemas.reference_name(self.form, other), "subject": other.full_name, "version": 1} for other in record.uses()]}

    def register(self, record: model.Record) -> None:
        body = self.body(record)
        status, response, _ = self.s.node.http("POST", f"/subjects/{record.full_name}/versions", body)
        if status == 422 and len(reached(record, set())) > REFERENCES_MAX and str(REFERENCES_MAX) in response["message"]:
            raise AtLimit(response["message"])
        assert status == 200, (record.full_name, status, response)
        self.versions[record].append((response["id"], body))

    def evolve(self, record: model.Record) -> None:
        model.add_field(self.s.r, record, shape="optional")
        response = self.s.http("POST", f"/compatibility/subjects/{record.full_name}/versions?verbose=true", self.body(record))
        assert response["is_compatible"], response
        self.register(record)

    def read(self, record: model.Record) -> None:
        versions, path = self.versions[record], f"/subjects/{record.full_name}"
        assert self.s.http("GET", f"{path}/versions") == list(range(1, len(versions) + 1))
        number = self.s.r.randint(1, len(versions))
        schema_id, body = versions[number - 1]
        for stored in self.s.http("GET", f"{path}/versions/{number}"), self.s.http("GET", f"/schemas/ids/{schema_id}"):
            assert stored.get("references", []) == body["references"], stored
            assert self.form == "protobuf" or json.loads(stored["schema"]) == json.loads(body["schema"]), stored
            assert self.s.http("POST", path, {**body, "schema": stored["schema"]})["id"] == schema_id
        assert self.s.http("POST", f"{path}/versions", body)["id"] == schema_id

    def keep_used(self, record: model.Record) -> None:
        users = {schema_id for other in self.records if record in other.uses() for schema_id, _ in self.versions[other]}
        assert set(self.s.http("GET", f"/subjects/{record.full_name}/versions/1/referencedby")) == users
        if users:
            self.s.http("DELETE", f"/subjects/{record.full_name}/versions/1", status=422)

    def configure(self, record: model.Record) -> None:
        level = self.s.r.choice(("BACKWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"))
        self.s.http("PUT", f"/config/{record.full_name}", {"compatibility": level})
        assert self.s.http("GET", f"/config/{record.full_name}")["compatibilityLevel"] == level


def reached(record: model.Record, found: set[model.Record]) -> set[model.Record]:
    for other in set(record.uses()) - found:
        found.add(other)
        reached(other, found)
    return found


def subjects(s: Session, form: str) -> None:
    all_ = Subjects(s, form)
    by_level = sorted(all_.records, key=lambda record: record.level)
    for record in reversed(by_level):
        all_.register(record)

    root, topic = by_level[0], f"{s.name}.orders"
    references = {one["name"]: f"{one['subject']}@1" for one in all_.body(root)["references"]}
    s.write("root." + schemas.EXTENSIONS[form], all_.body(root)["schema"])
    s.write_yaml("topic.yaml", {"kind": "Topic", "name": topic, "team": s.name, "value": {
        "format": form, "schema": "./root." + schemas.EXTENSIONS[form], "references": references, "framing": "confluent"}})
    s.writ("apply", "-f", "topic.yaml")
    s.send_and_read(topic, [schemas.as_json(form, root, model.value(s.r, root, s.size(1, 20))) for _ in range(5)])
    s.http("POST", f"/subjects/{topic}-value", all_.body(root))  # as a serializer looks up its schema
    s.writ("delete", "topic", topic, "--accept", "loses-records", "--now")

    calls = all_.evolve, all_.evolve, all_.read, all_.keep_used, all_.configure
    for _ in range(s.size(10, 20)):
        s.r.choice(calls)(s.r.choice(by_level[:s.r.choice((3, len(by_level)))]))
    assert len(s.http("GET", f"/schemas?subjectPrefix={s.name}.&latestOnly=true")) == len(by_level)
    for record in by_level:
        for query in "", "?permanent=true":
            assert len(s.http("DELETE", f"/subjects/{record.full_name}{query}")) == len(all_.versions[record])
    assert all(name.startswith(topic) for name in s.http("GET", f"/subjects?subjectPrefix={s.name}.&deleted=true"))
