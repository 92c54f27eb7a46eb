#!/usr/bin/env bash
# generated.sh WRIT BUILD TEST: the package that `writ generate python` makes is checked by mypy and ruff, installed
# with pip, and used against a running node. Needs PyPI.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
writ=$(realpath "$1")
tools=$(realpath "$2")/generated-tools
"$here/../lib/venv" "$tools" 'confluent-kafka[avro,json,schemaregistry]==2.16.2' 'jsonschema[format-nongpl]==4.26.0' \
    fastavro==1.14.0 cryptography==51.0.1 mypy==2.5.0 ruff==0.17.8 pip==25.2 aiokafka==0.15.0 msgpack==1.2.4 \
    pydantic==2.14.4 pydantic-core==2.50.5 annotated-types==0.9.0 typing-inspection==0.4.5 gevent==26.9.0 \
    jsonschema-rs==0.68.0 msgspec==0.23.0
# With one cache, mypy analyses the libraries once and not for each package.
export WRIT_BINARY=$writ MYPY_CACHE_DIR=$tools/mypy/$3
exec "$tools/bin/python" "$here/$3"
