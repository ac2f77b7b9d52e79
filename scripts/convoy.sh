#!/bin/sh
# Runs a command in examples/convoy, with the repository's own dependencies added to the example's
# go.mod. The example therefore needs no other downloads, and no update when they change.
#
#   sh scripts/convoy.sh go vet .
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$root/examples/convoy"
{
	grep -v '^go ' go.mod
	grep -v '^module ' "$root/go.mod"
} >"$tmp/go.mod"
cp "$root/go.sum" "$tmp/go.sum"
GOWORK=off GOFLAGS="${GOFLAGS:-} -buildvcs=false -modfile=$tmp/go.mod" "$@"
