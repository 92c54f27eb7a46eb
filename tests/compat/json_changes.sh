#!/bin/sh
# json_changes.sh BUILD [SEED [COUNT]]: random changes of JSON Schemas, judged by values and by a validator
# from PyPI. For .ci/run.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
"$here/../lib/venv" "$build/json_changes" jsonschema-rs==0.68.0
exec "$build/json_changes/bin/python" "$here/json_changes.py" "$build/tests/compat/json_changes" "$@"
