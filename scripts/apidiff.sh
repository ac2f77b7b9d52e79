#!/bin/sh
# Fails if an exported Go name of the last release is missing or has changed incompatibly.
# Test kits (packages whose names end in "test", and those below them) are exempt.
# At a release, `sh scripts/apidiff.sh --write` replaces the snapshot.
set -eu
cd "$(dirname "$0")/.."
go=${GO:-go}
module=$("$go" list -m)
snapshot=internal/compat/testdata/api.gz
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

if [ "${1:-}" = --write ]; then
	GOFLAGS="${GOFLAGS:-} -trimpath" "$go" tool apidiff -m -w "$tmp/api" "$module"
	gzip -9n <"$tmp/api" >"$snapshot"
	exit
fi
gzip -dc "$snapshot" >"$tmp/api"
"$go" tool apidiff -m -incompatible "$tmp/api" "$module" >"$tmp/changes" 2>"$tmp/log" || { cat "$tmp/log"; exit 1; }

# apidiff does not follow an alias into another package. The types behind gateway's aliases
# are compared with the last release in which gateway declared them, and a change of nothing
# but their package is ignored.
gzip -dc internal/compat/testdata/gateway.gz >"$tmp/gateway"
for package in admin edge httpapi ports socket; do
	names=$(sed -n "s/.* = $package\.//p" gateway/doc.go | paste -sd '|' -)
	"$go" tool apidiff -allow-internal -incompatible "$tmp/gateway" "./internal/gateway/$package" >"$tmp/moved"
	grep -E "^- [(*]*($names)[).:]" "$tmp/moved" >>"$tmp/changes" || true
done
if sed -E "s#$module/(internal/)?gateway(/[a-z]+)?\.##g" "$tmp/changes" | grep -v 'changed from \(.*\) to \1$' |
	grep -vE '^- (package )?[^ :]*/[a-z]+test[./:]'; then
	echo 'These changes break programs built on the last release. Leave an alias, or add a new name.'
	exit 1
fi
echo 'the exported API is compatible with the last release'
