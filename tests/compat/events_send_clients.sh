#!/bin/sh
# events_send_clients.sh WRIT: records sent over HTTP by the CloudEvents SDKs and a REST Proxy client.
set -eu
here=$(dirname "$(realpath "$0")")
WRIT_BINARY=$(realpath "$1")
export WRIT_BINARY
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here/events_send_clients.mjs" "$work/"
cd "$work"
/usr/bin/python3 -m venv --system-site-packages venv # for Debian's kafka-python
venv/bin/pip install -q --disable-pip-version-check cloudevents==2.2.0
npm install --silent --no-audit --no-fund --no-save cloudevents@10.0.0 kafka-rest@0.0.5 >/dev/null
venv/bin/python "$here/events_send_clients.py" "$work/events_send_clients.mjs"
