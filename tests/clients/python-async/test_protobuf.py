"""Protobuf modules beside an application's own, and equal types in several files. Needs no cluster."""
import json
import os
import re
import shutil
import subprocess
import sys

import pytest
from test_models import writ

HEAD = 'syntax = "proto3"; package acme.v1; '
MONEY = "message Money { int64 whole_cents = 1; enum Kind { CASH = 0; } Kind kind = 2; }"
IMPORT = 'import "acme/v1/money.proto"; '
FILES = {"money": MONEY, "fare": IMPORT + "message Fare { Money price = 1; }",
         "tip": IMPORT + "message Fare { Money tip = 1; } service Tips { rpc Give(Fare) returns (Money); }",
         "inline": MONEY + " message Toll { Money price = 1; Money.Kind kind = 2; }",
         "wide": MONEY.replace("int64", "sint64") + " message Fare { Money price = 1; }"}


def write_files(directory, files):
    (directory / "acme/v1").mkdir(parents=True)
    for name, text in files.items():
        (directory / f"acme/v1/{name}.proto").write_text(HEAD + text)


def compile_own(directory, **files):
    write_files(directory, files)
    subprocess.run([sys.executable, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", *(f"acme/v1/{name}.proto" for name in files)],
                   cwd=directory, check=True, timeout=120)
    return directory


def python(source, *paths, **env):
    done = subprocess.run([sys.executable, "-c", source], env=os.environ | env | {"PYTHONPATH": ":".join(map(str, paths))},
                          capture_output=True, text=True, timeout=120, check=False)
    return done.stderr if done.returncode else ""


@pytest.fixture(scope="module")
def base(tmp_path_factory):
    found = tmp_path_factory.mktemp("protobuf")
    write_files(found, FILES)
    (found / "all.yaml").write_text("\n---\n".join(json.dumps({"kind": "Topic", "name": name, "team": "t", "type": "Toll" if name == "inline" else "Fare", "value": {
        "format": "protobuf", "framing": "confluent", "schema": f"./acme/v1/{name}.proto"}}) for name in FILES if name != "money"))
    with_grpc_tools = os.pathsep.join(os.path.dirname(program) for program in (sys.executable, shutil.which("writ")))  # and no other protoc
    for name, path in ("first", os.environ["PATH"]), ("second", with_grpc_tools):
        writ("generate", "python", name, "--asyncio", "-f", "all.yaml", cwd=found, env=os.environ | {"PATH": path})
    return found


@pytest.mark.parametrize("implementation", ["upb", "python"])
@pytest.mark.parametrize("package", ["first", "second"])
def test_the_package_is_imported_beside_own_modules(base, tmp_path, package, implementation):
    own = compile_own(tmp_path, money=MONEY, fare=FILES["fare"])
    ours, theirs = f"from {package} import fare; from {package}.proto import acme_v1_money_pb2 as released", "from acme.v1 import money_pb2, fare_pb2"
    check = ("assert released.Money is money_pb2.Money and fare.Fare(price=money_pb2.Money(whole_cents=1)).price.whole_cents == 1; "
             "from google.protobuf.descriptor_pb2 import DescriptorProto as P; fare.Fare.DESCRIPTOR.CopyToProto(p := P()); assert p.name == 'Fare'")
    late = f"{ours}; import sys; sys.path.append({str(own)!r}); from acme.v1 import money_pb2"
    for source, *paths in (f"{ours}; {theirs}", own), (f"{theirs}; {ours}", own), (late,):
        assert not python(f"{source}; {check}", base / package, *paths, PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=implementation)


def test_other_versions_of_a_file(base, tmp_path):
    source = "import first.fare, second.fare, acme.v1.money_pb2"
    later = compile_own(tmp_path / "later", money="message First {} " + MONEY.replace("enum", "string note = 3; enum"))
    assert not python(source, base / "first", base / "second", later)
    assert not python(source, base / "first", base / "second", compile_own(tmp_path / "unrelated", money="message Coin {}"))
    paths = base / "first", base / "second", compile_own(tmp_path / "other", money=MONEY.replace("int64", "string"))
    assert "Money.whole_cents differs" in python(f"import acme.v1.money_pb2; {source}", *paths)
    assert not python("import first.fare; first.fare.Fare().price.whole_cents = 1", *paths), "a module that is not used does no harm"


def test_equal_types_are_one_class(base):
    assert not python("""from second import fare, inline, tip, wide
price = fare.Fare().price
assert type(price) is inline.Money is type(tip.Fare(tip=price).tip) is type(inline.Toll(price=price).price) is not wide.Money
assert len({fare.Fare, tip.Fare, wide.Fare}) == 3 and type(wide.Fare().price) is wide.Money
assert inline.TOPIC.value.message_index(inline.Toll()) == bytes([2, 2])
""", base / "second")


def test_the_version_of_protobuf_is_that_of_the_modules(base):
    needed = re.search(r"Protobuf Python Version: (\S+)", (base / "second/second/proto/fare_pb2.py").read_text())[1]
    assert f'"protobuf>={needed}"' in (base / "second/pyproject.toml").read_text()
