#!/bin/sh
# msgpack_values.sh BUILD [SEED [COUNT]]: random schemas and MessagePack values beside the packages msgpack
# and jsonschema from PyPI. For .ci/run.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
if [ ! -e "$build/msgpack/done" ]; then
    python3 -m venv "$build/msgpack"
    "$build/msgpack/bin/pip" install -q --disable-pip-version-check msgpack==1.1.2 jsonschema==4.23.0
    touch "$build/msgpack/done"
fi
exec "$build/msgpack/bin/python" "$here/msgpack_values.py" "$build/tests/compat/msgpack_values" "$@"
