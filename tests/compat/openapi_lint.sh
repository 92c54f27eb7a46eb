#!/bin/sh
# openapi_lint.sh PROGRAM: the OpenAPI document that PROGRAM prints, judged by npm @redocly/cli. No
# error and no warning is accepted.
set -eu
program=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
"$program" >"$work/openapi.json"
cd "$work"
npm install --silent --no-audit --no-fund --no-save @redocly/cli@2.77.0 >/dev/null
# This operation switches protocols, so its response is 101.
printf '%s\n' 'openapi.json:' '  operation-2xx-response:' "    - '#/paths/~1v1~1kafka/post/responses'" \
    >.redocly.lint-ignore.yaml
REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true npx redocly lint --format=stylish openapi.json 2>&1 | tee lint.txt
grep -q 'Your API description is valid' lint.txt
if grep -q 'You have [0-9]* warning' lint.txt; then exit 1; fi
echo "1 passed, 0 failed"
