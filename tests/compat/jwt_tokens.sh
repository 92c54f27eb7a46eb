#!/bin/sh
# jwt_tokens.sh BUILD [SEED [COUNT]]: random tokens beside the package joserfc from PyPI. For .ci/run.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
if [ ! -e "$build/joserfc/done" ]; then
    python3 -m venv "$build/joserfc"
    "$build/joserfc/bin/pip" install -q --disable-pip-version-check joserfc==1.8.0 cryptography==51.0.1
    touch "$build/joserfc/done"
fi
exec "$build/joserfc/bin/python" -W ignore "$here/jwt_tokens.py" "$build/tests/compat/jwt_tokens" "$@"
