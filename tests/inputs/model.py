"""A random tree of record types, and values of it. schemas.py writes the same tree in each format."""
import dataclasses
import random
from typing import Any

WORDS = ("order", "customer", "address", "amount", "currency", "line", "item", "price", "status", "carrier", "parcel", "invoice",
         "account", "region", "warehouse", "payment", "refund", "discount", "channel", "session", "device", "locale", "contact",
         "balance")
TEXTS = (*WORDS, "Zürich", "東京", "naïve 🙂", 'a "quoted" word', "back\\slash", "two\nlines", "tab\there", "# no comment", "a: b")
SCALARS = ("string", "string", "int", "double", "bool", "enum")
LEVELS_MAX = 8  # far below every format's limit on nesting


@dataclasses.dataclass
class Field:
    name: str
    kind: str  # one of SCALARS, or "record"
    shape: str  # required, optional, list or map
    target: "Record | None" = None
    symbols: tuple[str, ...] = ()
    doc: str = ""


@dataclasses.dataclass(eq=False)
class Record:
    name: str
    package: str
    level: int
    fields: list[Field] = dataclasses.field(default_factory=list, repr=False)

    @property
    def full_name(self) -> str:
        return f"{self.package}.{self.name}"

    def path(self, extension: str) -> str:
        return f"{self.package.replace('.', '/')}/{self.name.lower()}.{extension}"

    def uses(self) -> list["Record"]:
        return list(dict.fromkeys(f.target for f in self.fields if f.target and f.target is not self))


def sentence(r: random.Random, words_max: int) -> str:
    return " ".join(r.choices(TEXTS, k=r.randint(1, words_max)))


def add_field(r: random.Random, record: Record, target: Record | None = None, shape: str = "") -> None:
    """A reference is never required, so that a value can end anywhere."""
    name, kind = f"{r.choice(WORDS)}{len(record.fields)}", "record" if target else r.choice(SCALARS)
    shapes = ("optional", "optional", "list", "map") + ("required",) * (0 if target else 4)
    symbols = tuple(f"{name}_{word}".upper() for word in r.sample(WORDS, r.randint(2, 20))) if kind == "enum" else ()
    record.fields.append(Field(name, kind, shape or r.choice(shapes), target, symbols, sentence(r, 12) if r.random() < 0.3 else ""))


def tree(r: random.Random, count: int, package: str = "acme") -> list[Record]:
    """The first record reaches all others, many by several ways. Each uses only itself and deeper ones."""
    records = [Record("Root", f"{package}.v1", 0, [Field("id", "string", "required")])]
    for i in range(1, count):
        parent = r.choice([other for other in records if other.level < LEVELS_MAX])
        records.append(Record(f"{r.choice(WORDS).title()}{i}", f"{package}.{r.choice(WORDS[:6])}.v1", parent.level + 1))
        add_field(r, parent, records[-1])
    for record in records:
        for _ in range(r.randint(60, 140) if r.random() < 0.02 else r.randint(2, 10)):
            add_field(r, record)
        deeper = [other for other in records if other.level > record.level]
        for other in r.sample(deeper, min(len(deeper), r.choice((0, 0, 1, 2)))):
            add_field(r, record, other)
        if r.random() < 0.1:
            add_field(r, record, record)
    return records


def evolve(r: random.Random, records: list[Record]) -> None:
    """Adds optional fields, which is compatible in both directions."""
    for record in r.sample(records, 1 + len(records) // 5):
        add_field(r, record, shape="optional")


def scalar(r: random.Random, field: Field) -> Any:
    """Never a default of Protobuf, which would not be read back."""
    if field.kind == "string":
        return sentence(r, r.choice((1, 1, 3, 40)))
    if field.kind == "int":
        return r.choice((1, -1)) * r.randint(1, 10 ** r.randint(1, 8))
    if field.kind == "double":
        return r.randint(-9999, 9999) + 0.25
    return r.choice(field.symbols[1:]) if field.symbols else True


def value(r: random.Random, record: Record, size: int, depth: int = 0) -> dict[str, Any]:
    """Contains about `size` records at most."""
    share = (size - 1) // max(1, sum(f.kind == "record" for f in record.fields)) if depth < LEVELS_MAX else 0
    result = {}
    for f in record.fields:
        count = min(r.randint(1, 4), share) if f.target else r.randint(1, 4)
        if f.shape != "required" and (count == 0 or r.random() < 0.25):
            continue
        items = [value(r, f.target, share // count, depth + 1) if f.target else scalar(r, f)
                 for _ in range(count if f.shape in ("list", "map") else 1)]
        result[f.name] = items if f.shape == "list" else dict(zip(r.sample(WORDS, count), items)) if f.shape == "map" else items[0]
    return result
