#!/bin/sh
# backup_s3.sh BUILD: writ backup and moto's S3 server from PyPI. For .ci/run.
set -eu
build=$(mkdir -p "$1" && cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)
if [ ! -e "$build/moto/done" ]; then
    python3 -m venv "$build/moto"
    "$build/moto/bin/pip" install -q 'moto[server]==5.2.7' boto3==1.45.8 kafka-python==3.0.12
    touch "$build/moto/done"
fi
"$build/moto/bin/python" "$here/../run" "$here/backup_s3.py"
