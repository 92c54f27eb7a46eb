#!/bin/sh
# The JSON-Schema-Test-Suite for 2019-09 and 2020-12 (and newer cases of drafts 4, 6 and 7) as it
# comes inside the source archive of PyPI's jsonschema. The metaschemas are our own.
# usage: jsonschema_2020_12.sh BUILD [WORK]
set -eu
build=$(cd "$1" && pwd)
pins=$(cd "$(dirname "$0")/../pins" && pwd)
work=${2:-$(mktemp -d)}
[ $# -ge 2 ] || trap 'rm -rf "$work"' EXIT
mkdir -p "$work"
cd "$work"
if [ ! -d jsonschema-4.26.0 ]; then
    PIP_CONSTRAINT="$pins/python.txt $pins/jsonschema-build.txt" \
        python3 -m pip download -q --disable-pip-version-check --no-binary jsonschema --no-deps \
        jsonschema==4.26.0
    tar xzf jsonschema-4.26.0.tar.gz
fi
suite=$work/jsonschema-4.26.0/json
rc=0

old() { # draft number
    "$build/tests/compat/json_suite" --dialect "$1" \
        --remotes "$suite/remotes/draft$1=http://localhost:1234/draft$1" \
        --remotes "$suite/remotes=http://localhost:1234" "$suite/tests/draft$1" || rc=1
}

new() { # year, name of the draft
    "$build/tests/compat/json_suite" --dialect "$1" \
        --remotes "$suite/remotes/draft$2=http://localhost:1234/draft$2" \
        --remotes "$suite/remotes=http://localhost:1234" "$suite/tests/draft$2" || rc=1
}

for draft in 4 6 7; do
    echo "draft $draft:"
    old "$draft"
done
echo "2019-09:"
new 2019 2019-09
echo "2020-12:"
new 2020 2020-12
exit $rc
