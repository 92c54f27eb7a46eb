#!/usr/bin/env bash
# asyncapi.sh: the AsyncAPI documents that a node makes of many catalogues, judged by the official
# parser. Needs npm and WRIT_BINARY.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --no-audit --no-fund --ignore-scripts @asyncapi/parser@3.6.6 @asyncapi/avro-schema-parser@3.1.0 \
    @asyncapi/protobuf-schema-parser@3.6.0 >/dev/null
mkdir made
/usr/bin/python3 "$here/catalogues.py" made
node "$here/asyncapi.mjs" made/*
echo "1 passed, 0 failed"
