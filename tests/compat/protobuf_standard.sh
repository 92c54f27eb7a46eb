#!/bin/sh
# protobuf_standard.sh BUILD: the types that need no reference, beside their makers' packages from PyPI. For .ci/run.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$1/protobuf-standard
mkdir -p "$work"
"$here/../clients/lib/prepare-python" "$work" 'confluent-kafka[protobuf,schemaregistry]==2.16.2' \
    googleapis-common-protos==1.76.0 protobuf==7.37.1 cryptography==51.0.1
WRIT_BINARY=$1/writ exec "$work/venv/bin/python" -B "$here/protobuf_standard.py"
