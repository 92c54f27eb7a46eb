#!/bin/sh
# protobuf_values.sh BUILD [SEED [COUNT]]: random Protobuf schemas and values beside Google's package from
# PyPI. For .ci/run.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
if [ ! -e "$build/protobuf/done" ]; then
    python3 -m venv "$build/protobuf"
    "$build/protobuf/bin/pip" install -q --disable-pip-version-check protobuf==7.37.1
    touch "$build/protobuf/done"
fi
exec "$build/protobuf/bin/python" "$here/protobuf_values.py" "$build/tests/compat/protobuf_values" "$@"
