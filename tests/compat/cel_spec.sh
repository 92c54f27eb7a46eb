#!/bin/sh
# cel_spec.sh BUILD [--list]: CEL's conformance cases, from npm's @bufbuild/cel-spec. --list names each
# case that does not pass, with its reason.
set -eu
build=$(realpath "$1")
shift
mkdir -p "$build/cel-spec"
cp "$(dirname "$0")/cel_spec.mjs" "$build/cel-spec/"
cd "$build/cel-spec"
npm install --prefix . --silent --no-audit --no-fund --no-save --prefer-offline \
    @bufbuild/cel-spec@0.6.2 @bufbuild/protobuf@2.17.0 >/dev/null
exec node cel_spec.mjs "$build/tests/compat/cel_values" "$@"
