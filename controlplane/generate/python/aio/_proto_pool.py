"""Registers the package's .proto files in the process's pool of descriptors, which can have each type only once.

An application may have its own modules for the same files. They are imported first and their types are used, so both
have the same classes. Any other file is registered as protoc would register it, under its import path."""
from __future__ import annotations

import ast
import contextlib
import importlib
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

from google.protobuf import (  # type: ignore[import-untyped,unused-ignore]
    descriptor_pb2,
    descriptor_pool,
)

from .proto import PATHS

_pool: Any = descriptor_pool.Default()  # type: ignore[no-untyped-call,unused-ignore]
_registered: dict[str, str] = {}  # the names in the pool, by those in the generated modules


def _own_modules(file: Any, path: str) -> Iterator[str]:
    """A contract lacks the path of its main file. That file's module is recognized by the name of a type."""
    names = "|".join(kind.name.upper() for kind in (*file.message_type, *file.enum_type))
    for root in map(pathlib.Path, sys.path):
        if path:
            found = [root / (path.removesuffix(".proto").replace("-", "_").replace(".", "/") + "_pb2.py")]
        else:
            found = [module for directory in {root, root.joinpath(*file.package.split("."))} for module in directory.glob("*_pb2.py")]
        for module in found:
            with contextlib.suppress(OSError):
                text = module.read_text(errors="replace")
                if (path or (file.package in text and re.search(rf"\b_({names})\b", text))) and not _would_conflict(file, text):
                    yield ".".join(module.relative_to(root).with_suffix("").parts)


def _would_conflict(file: Any, module_text: str) -> bool:
    """Importing such a module would make the package fail, although the process may never use the module."""
    literal = re.search(r"AddSerializedFile\((b'.*')\)$", module_text, re.MULTILINE)
    if not literal:
        return False
    theirs = descriptor_pb2.FileDescriptorProto.FromString(ast.literal_eval(literal[1]))
    own_names, their_names = ({kind.name for kind in (*one.message_type, *one.enum_type)} for one in (file, theirs))
    return theirs.package == file.package and bool(own_names & their_names) and any(_conflicts(file, theirs, "message_type"))


def _find_file(file: Any) -> Any:
    """Returns the registered file that has one of this file's names, or None."""
    for declared in (*file.message_type, *file.enum_type, *file.service, *file.extension):
        with contextlib.suppress(KeyError):
            return _pool.FindFileContainingSymbol(f"{file.package}.{declared.name}".lstrip("."))
    return None


def _conflicts(ours: Any, theirs: Any, part: str) -> Iterator[str]:
    """Another version of a file can stand in for it, if it has all its types and gives no field another meaning."""
    enums, messages = ({kind.name: kind for kind in getattr(theirs, name)} for name in ("enum_type", part))
    yield from (f"it lacks {kind.name}" for kind in ours.enum_type if kind.name not in enums)
    for message in getattr(ours, part):
        if message.name not in messages:
            yield f"it lacks {message.name}"
            continue
        for field in message.field:
            if any((field.name, field.number, field.type, field.type_name, field.label == field.LABEL_REPEATED) !=
                   (other.name, other.number, other.type, other.type_name, other.label == other.LABEL_REPEATED)
                   for other in messages[message.name].field if other.name == field.name or other.number == field.number):
                yield f"{message.name}.{field.name} differs"
        yield from _conflicts(message, messages[message.name], "nested_type")


def _omit_json_names(fields: Any, messages: Any) -> None:
    """protoc leaves out those that follow from the fields' names, and the pool accepts only an identical file again."""
    for field in fields:
        if field.json_name == re.sub(r"_+(.?)", lambda found: found[1].upper(), field.name):
            field.ClearField("json_name")
    for message in messages:
        _omit_json_names([*message.field, *message.extension], message.nested_type)


def _is_free(path: str) -> bool:
    try:
        _pool.FindFileByName(path)
    except KeyError:
        return True
    return False


def add(serialized: bytes) -> Any:
    """Returns the file's descriptor. Raises ImportError if the process has types of these names that are not alike."""
    file = descriptor_pb2.FileDescriptorProto.FromString(serialized)
    name, path = file.name, PATHS.get(file.name, "")
    for module in _own_modules(file, path):
        with contextlib.suppress(Exception):  # the application sees the error if it uses the module
            importlib.import_module(module)
    if found := _find_file(file):
        theirs = descriptor_pb2.FileDescriptorProto.FromString(found.serialized_pb)
        if conflict := next(_conflicts(file, theirs, "message_type"), None):
            raise ImportError(f"this process has other types of the same names as {path or name}, from {found.name}: {conflict}; "
                              "generate both from the same version of the file")
    else:
        file.name = path if path and _is_free(path) else name
        file.dependency[:] = [_registered.get(dependency, dependency) for dependency in file.dependency]
        _omit_json_names(file.extension, file.message_type)
        found = _pool.AddSerializedFile(file.SerializeToString())
    _registered[name] = found.name
    return found


def locate(descriptor: Any) -> None:
    """Corrects where the types are in the serialized file. Only protobuf's implementation in Python has such offsets."""
    def visit(known: Any, declared: Any) -> None:
        for part in declared:
            kind, text = known[part.name], part.SerializeToString()
            kind._serialized_start = descriptor.serialized_pb.find(text)
            kind._serialized_end = kind._serialized_start + len(text)
            if hasattr(part, "nested_type"):
                visit(kind.nested_types_by_name, part.nested_type)
                visit(kind.enum_types_by_name, part.enum_type)

    if hasattr(descriptor, "_serialized_options") and type(descriptor).__module__ == "google.protobuf.descriptor":
        file = descriptor_pb2.FileDescriptorProto.FromString(descriptor.serialized_pb)
        visit(descriptor.message_types_by_name, file.message_type)
        visit(descriptor.enum_types_by_name, file.enum_type)
        visit(descriptor.services_by_name, file.service)
