#!/bin/sh
# cel_random.sh BUILD [SEED [COUNT]]: compares random expressions with cel-go, and decimals with Go's
# math/big. The module is made in BUILD, so that the gate's linter does not compile cel-go.
set -eu
build=$(realpath "$1")
go version 2>/dev/null | grep -qE 'go1\.(2[1-9]|[3-9][0-9])' || { echo "skipped: needs Go 1.21 or later"; exit 0; }
mkdir -p "$build/cel-random"
cp "$(dirname "$0")/cel_random.go" "$build/cel-random/"
cd "$build/cel-random"
printf 'module celrandom\n\ngo 1.22.0\n\nrequire cel.dev/cel-go v0.33.4\n' >go.mod
go build -mod=mod -buildvcs=false -o cel_random .
exec ./cel_random -seed "${2:-1}" -count "${3:-20000}" "$build/tests/compat/cel_values"
