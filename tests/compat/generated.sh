#!/usr/bin/env bash
# generated.sh WRIT BUILD: the package that `writ generate python` makes is checked by mypy and ruff, installed
# with pip, and used against a running node. Needs PyPI.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
writ=$(realpath "$1")
tools=$2/generated-tools
[ -x "$tools/bin/ruff" ] || python3 -m venv "$tools"
"$tools/bin/pip" -q install 'confluent-kafka[avro,json,schemaregistry]>=2.12' 'jsonschema[format-nongpl]>=4.18' fastavro cryptography 'mypy>=1.11,<3' 'ruff>=0.6,<1'
WRIT_BINARY=$writ exec "$tools/bin/python" "$here/generated.py"
