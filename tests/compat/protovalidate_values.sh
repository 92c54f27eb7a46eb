#!/bin/sh
# protovalidate_values.sh BUILD [SEED] [OPTION...]: compares Writ's verdicts with those of Protovalidate from PyPI. See --help.
set -eu
build=$(cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
shift
"$here/../lib/venv" "$build/protovalidate" protovalidate==2.1.0 protobuf-py==0.7.0 protobuf==7.37.1 grpcio-tools==1.86.0
exec "$build/protovalidate/bin/python" -B "$here/protovalidate_values.py" "$build/tests/compat/protovalidate_values" "$@"
