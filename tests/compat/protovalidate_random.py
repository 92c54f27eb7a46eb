"""Random schemas with buf.validate options, and random values of any message, for protovalidate_values.py."""
import contextlib
import math
import random
import re
import time
import warnings
from re import _parser

from google.protobuf import message_factory, text_format
from google.protobuf.descriptor import FieldDescriptor as Field

ADDRESSES = {
    "email": ["a.b+c@example.com", "x@y", "a@" + "b" * 63 + ".c"],
    "host|address": ["example.com", "a-1.b.", "a.1", "a." * 126 + "b", "a." * 127, "h:65535", "1.2.3.4:0", "[::1%e]:80", "[::1]"],
    r"\bip|Ip|address": ["10.0.0.255", "::", "fe80::1%en0", "1:2:3:4:5:6:7:8", "1::7:1.2.3.4", "1:2:3:4:5:6:7::", "10.128.0.0/9",
                         "1.2.3.4/32", "0.0.0.0/0", "2001:db8::/29", "::ffff:1.2.3.0/120", "::1/128"],
    "uri|Uri": ["https://u:p@example.com:80/a/%20b?q=1#f", "a:", "urn:x:y", "//h/p", "./a:b", "x://[::1%25e]:1", "x://[v1f.a:b]/",
                "x://%c3%a4/", "?a", "x://[::1]"],
    "uid": ["123e4567-e89b-42d3-a456-426614174000", "123e4567e89b42d3a456426614174000"],
    "ulid": ["01ARZ3NDEKTSV4RRFFQ69G5FAV"],
    "fqn|regex": ["a.b_c", ".a.B1", ":path", "Content-Type"],
}
WORDS = ["", "a", "ab", "abc", "a.b", "Ab1", "é", "日本語", "abcd", "a\n", "0123456789abcdef"]
PATTERNS = ["^[a-z]+$", "b", r"^\p{L}{1,3}$", "(?i)^AB", r"^\w*$", "^.$"]
SCALARS = ["double", "float", "int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32",
           "sfixed64", "bool", "bytes", "string"]
KNOWN = {"Timestamp": "timestamp", "Duration": "duration", "Any": "any", "FieldMask": "field_mask", "Int32Value": "int32",
         "UInt64Value": "uint64", "FloatValue": "float", "StringValue": "string", "BytesValue": "bytes", "BoolValue": "bool"}
CUSTOM = {
    "string": ["this.isHostAndPort(false)", "this.isIpPrefix(0, false)", "this.isIp(5)", "this.lowerAscii() == this",
               "this.size() > 2 ? 'long: ' + this : ''", "this.split('.').unique()"],
    "int32": ["this % 2 == 0", "6 / this > 1", "this < 2.5"],
    "uint64": ["this > 1", "this - 1u < 5u"],
    "double": ["!this.isInf(-1)", "this.isNan() || this > 0.0"],
    "enum": ["this != 1"],
    "timestamp": ["this.getFullYear() > 1970", "this < now"],
    "repeated": ["this.all(x, x == this[0])"],
    "map": ["this.exists_one(k, k in this)"],
    None: ["this.n != 2", "getField(this, 'n') < 5"],
}
PRELUDE = """package t; import "buf/validate/validate.proto"; import "predefined.proto";
import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/field_mask.proto";
import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
enum E { ZERO = 0; ONE = 1; FIVE = 5; }
"""
PREDEFINED = """syntax = "proto2"; package t; import "buf/validate/validate.proto";
extend buf.validate.Int32Rules { repeated int32 multiple = 1801 [(buf.validate.predefined).cel = {
  id: "int32.multiple" expression: "rule.exists(n, this % n == 0) || has(rules.lt)" }]; }
"""


def matching(parts):
    """A string that probably matches a parsed pattern."""
    out = ""
    for op, arg in parts:
        if op.name == "LITERAL":
            out += chr(arg)
        elif op.name == "RANGE":
            out += chr(random.randint(*arg))
        elif op.name == "IN":
            out += "q" if arg[0][0].name == "NEGATE" else matching([random.choice(arg)])
        elif op.name.endswith("REPEAT"):
            out += "".join(matching(arg[2]) for _ in range(random.randint(arg[0], min(arg[1], arg[0] + 3))))
        elif op.name in ("BRANCH", "SUBPATTERN"):
            out += matching(random.choice(arg[1]) if op.name == "BRANCH" else arg[3])
        elif op.name != "AT":
            out += "7"
    return out


def number(hints):
    return int(random.choice([*re.findall(r"-?\d+", hints), 0, 1, 4])) + random.choice([-1, 0, 0, 1])


def text(hints):
    fitting = [s for key, samples in ADDRESSES.items() if re.search(key, hints, re.IGNORECASE) for s in samples]
    for literal in re.findall(r"""(?:const|in|fix|contains|pattern|paths): "(.*)"|\\'(.*?)\\'""", hints):
        with contextlib.suppress(re.error, UnicodeError), warnings.catch_warnings(action="ignore"):
            fitting.append(matching(_parser.parse("".join(literal).replace("\\\\", "\\"))).encode().decode())
    s = random.choice(fitting if fitting and random.random() < 0.8 else [random.choice(WORDS), "a" * min(abs(number(hints)), 5000)])
    while random.random() < 0.35:
        at = random.randint(0, len(s))
        s = s[:at] + random.choice(["", "", *"019afV.:/%@-_[]#? \né\0"]) + s[at + random.randint(0, 1):]
    return s


def scalar(field, hints):
    kind = field.cpp_type
    if kind == Field.CPPTYPE_STRING:
        return text(hints) if field.type == Field.TYPE_STRING else text(hints).encode() + b"\xff" * (bool(hints) and random.random() < 0.05)
    if kind == Field.CPPTYPE_BOOL:
        return random.random() < 0.7
    if kind == Field.CPPTYPE_ENUM:
        return random.choice([v.number for v in field.enum_type.values] + ([] if field.enum_type.is_closed else [77]))
    if kind in (Field.CPPTYPE_FLOAT, Field.CPPTYPE_DOUBLE):
        if hints and random.random() < 0.2:
            return random.choice([math.nan, math.inf, -math.inf, -0.0])
        return number(hints) + random.choice([0, 0, 0.1])
    size = 2 ** (32 if kind in (Field.CPPTYPE_INT32, Field.CPPTYPE_UINT32) else 64)
    low = 0 if kind in (Field.CPPTYPE_UINT32, Field.CPPTYPE_UINT64) else -size // 2
    n = random.choice([-size, size]) if random.random() < 0.05 else number(hints)
    return max(low, min(n, low + size - 1))


def is_map(field):
    return field.message_type and field.message_type.GetOptions().map_entry


class Values:
    """Fills messages with values near the numbers and texts that their options mention."""

    def __init__(self, pool):
        self.pool = pool
        self.texts = {}

    def new(self, name):
        return message_factory.GetMessageClass(self.pool.FindMessageTypeByName(name))()

    def hints(self, declared):
        if declared.full_name not in self.texts:
            options = self.new(declared.GetOptions().DESCRIPTOR.full_name)
            options.ParseFromString(declared.GetOptions().SerializeToString())
            self.texts[declared.full_name] = "".join(
                text_format.MessageToString(v) for f, v in options.ListFields() if f.number == 1159)
        return self.texts[declared.full_name]

    def fill(self, message, depth=0, hints=""):
        message.SetInParent()
        name = message.DESCRIPTOR.full_name
        if name in ("google.protobuf.Timestamp", "google.protobuf.Duration"):
            message.seconds = max(-4 * 10**9, min(number(hints), 4 * 10**9))
            if name.endswith("Timestamp") and random.random() < 0.3:  # far enough from now for both clocks to agree
                message.seconds = int(time.time()) + random.choice([-1, 1]) * random.choice([1000, 10**7])
            message.nanos = int(message.seconds >= 0 and random.random() < 0.2)
            return
        for field in message.DESCRIPTOR.fields:
            if field.is_required or random.random() < (0.8 if not field.message_type else 0.6 - 0.25 * depth):
                self.set(message, field, depth, hints if name.startswith("google.") else "")

    def set(self, message, field, depth=0, hints=""):
        hints += self.hints(field) or self.hints(message.DESCRIPTOR)
        message.ClearField(field.name)
        target = getattr(message, field.name)
        for _ in range(random.choice([0, 1, 1, 2, 3, 6 if depth == 0 else 1]) if field.is_repeated else 1):
            if is_map(field):
                key, value = field.message_type.fields
                if value.message_type:
                    self.fill(target[scalar(key, hints)], depth + 1, hints)
                else:
                    target[scalar(key, hints)] = scalar(value, hints)
            elif field.message_type:
                self.fill(target.add() if field.is_repeated else target, depth + 1, hints)
            elif field.is_repeated:
                target.append(scalar(field, hints))
            else:
                setattr(message, field.name, scalar(field, hints))

    def change(self, message, path):
        """Changes the field at a path of names and keys, or a random field of the message there."""
        fields = message.DESCRIPTOR.fields_by_name
        if not fields:
            return
        name, key = path[0] if path and path[0][0] in fields else (random.choice(list(fields)), None)
        if len(path) > 1 and random.random() < 0.9:
            self.change(getattr(message, name) if key is None else getattr(message, name)[key], path[1:])
        elif random.random() < 0.15 and not fields[name].is_required:
            message.ClearField(name)
        else:
            self.set(message, fields[name])


def field_rules(values, group, inner=""):
    parts = [part for part, chance in (("required: true", 0.15), ("ignore: " + random.choice(
        ["IGNORE_IF_ZERO_VALUE", "IGNORE_IF_ZERO_VALUE", "IGNORE_ALWAYS", "IGNORE_UNSPECIFIED"]), 0.2)) if random.random() < chance]
    if group in CUSTOM and random.random() < 0.2:
        parts.append(random.choice(['cel_expression: "%s"', 'cel { id: "custom" expression: "%s" }']) % random.choice(CUSTOM[group]))
    if group:
        rules = getattr(values.new("buf.validate.FieldRules"), group)
        for field in random.choices(rules.DESCRIPTOR.fields, k=random.choice([0, 1, 1, 2, 3])):
            if field.name == "pattern":
                rules.pattern = random.choice(PATTERNS)
            elif field.name not in ("items", "keys", "values"):
                values.set(rules, field)
        if group == "int32" and random.random() < 0.4:
            inner = "[t.multiple]: [2, 5]"
        parts.append(f"{group} {{ {text_format.MessageToString(rules, as_one_line=True)} {inner} }}")
    return " ".join(parts)


def declaration(values, syntax, n):
    kind, group = random.choice([*((s, s) for s in SCALARS + ["string"] * 12), *[("E", "enum"), ("Inner", None)] * 3,
                                 *(("google.protobuf." + k, g) for k, g in KNOWN.items())])
    rules, shape = field_rules(values, group), random.randrange(8)
    if shape == 0:
        kind, rules = "repeated " + kind, field_rules(values, "repeated", f"items {{ {rules} }}")
        if group in (None, "timestamp", "duration", "any", "field_mask"):  # only Writ can compare these
            rules = rules.replace("unique: true", "")
        if group == "any":  # Writ does not unpack it
            rules = rules.replace(CUSTOM["repeated"][0], "size(this) != 2")
    elif shape == 1:
        key = random.choice(["string", "sint32", "uint64", "bool"])
        kind, rules = f"map<{key}, {kind}>", field_rules(values, "map", f"keys {{ {field_rules(values, key)} }} values {{ {rules} }}")
    elif (shape > 2 and syntax == "proto2") or (shape == 3 and syntax == "proto3"):
        kind = "optional " + kind
    line = f"{kind} f{n} = {n} [(buf.validate.field) = {{ {rules} }}];"
    if shape == 2:
        return f"oneof o{n} {{ option (buf.validate.oneof).required = {random.choice(['true', 'false'])}; {line} bool g{n} = {n + 10}; }}"
    return line


def schema(values, messages):
    syntax = random.choice(["proto2", "proto3", "proto3", "2023"])
    label = "optional" if syntax == "proto2" else ""
    lines = [f'{"edition" if syntax == "2023" else "syntax"} = "{syntax}";', PRELUDE,
             f"message Inner {{ {label} int32 n = 1 [(buf.validate.field).int32.gt = 0]; {label} Inner more = 2; }}"]
    for i in range(messages):
        body = [declaration(values, syntax, n + 1) for n in range(random.randint(1, 3))]
        if len(body) > 1 and random.random() < 0.3:
            body.append("option (buf.validate.message)." + random.choice(
                ['oneof = { fields: ["f1", "f2"] };', 'oneof = { fields: ["f2", "f1"] required: true };',
                 'cel_expression = "!has(this.f1) || has(this.f2)";']))
        lines.append(f"message M{i} {{ {' '.join(body)} }}")
    return "\n".join(lines)
