#!/bin/sh
# mask_values.sh BUILD [SEED [COUNT]]: random values in all formats, masked here and read by packages from
# PyPI. For .ci/run.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
"$here/../lib/venv" "$build/masks" fastavro==1.14.0 avro==1.12.2 protobuf==7.37.1 msgpack==1.1.2 jsonschema==4.23.0
exec "$build/masks/bin/python" -B "$here/mask_values.py" "$build/tests/compat/mask_values" "$@"
