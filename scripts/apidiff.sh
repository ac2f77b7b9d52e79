#!/bin/sh
# Fails if an exported Go name of a past release is missing or has changed incompatibly,
# and lists the names that have been added since the last release.
# Test kits (packages whose names end in "test", and those below them) are exempt.
# The packages named scenarios have only tests, and are not listed.
# At a release, `sh scripts/apidiff.sh --write COMMIT` adds a snapshot of that commit.
set -eu
cd "$(dirname "$0")/.."
go=${GO:-go}
module=$("$go" list -m)
snapshots=internal/testkit/compat/testdata/api
last=$snapshots-d953c11.gz
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

if [ "${1:-}" = --write ]; then
	snapshot=$snapshots-${2:?name the commit of the release}.gz
	git archive -o "$tmp/source.tar" "$2"
	mkdir "$tmp/source"
	tar -xf "$tmp/source.tar" -C "$tmp/source"
	CGO_ENABLED=0 GOFLAGS="${GOFLAGS:-} -trimpath" "$go" -C "$tmp/source" tool apidiff -m -w "$tmp/api" "$module"
	gzip -9n <"$tmp/api" >"$snapshot"
	exit
fi
"$go" tool apidiff -m -w "$tmp/current" "$module"
for snapshot in "$snapshots"*.gz; do
	gzip -dc "$snapshot" >"$tmp/api"
	"$go" tool apidiff -m -allow-internal "$tmp/api" "$tmp/current" >"$tmp/report"
	sed -n '/^Compatible changes:/q; /^- /p' "$tmp/report" >>"$tmp/all"
	[ "$snapshot" != "$last" ] || sed -n '/^Compatible changes:/,$p' "$tmp/report" >"$tmp/added"
done
grep -vE '^- (package )?[^ :]*/internal[/:]' "$tmp/all" >"$tmp/changes" || true
grep '^- ' "$tmp/added" | grep -vE '^- (package )?[^ :]*/(internal|scenarios|[a-z]+test)[./:]' >"$tmp/new" || true

# apidiff does not follow an alias into another package. The types behind gateway's aliases
# are compared with the snapshots of their internal packages, and with the last release in
# which gateway declared them. A change of nothing but their package is ignored.
gzip -dc internal/testkit/compat/testdata/gateway.gz >"$tmp/gateway"
for package in admin edge httpapi ports socket; do
	names=$(sed -n "s/.* = $package\.//p" gateway/doc.go | paste -sd '|' -)
	"$go" tool apidiff -allow-internal -incompatible "$tmp/gateway" "./internal/gateway/$package" >"$tmp/moved"
	aliased="^- (\./internal/gateway/$package\.)?[(*]*($names)[).:]"
	grep -hE "$aliased" "$tmp/moved" "$tmp/all" >>"$tmp/changes" || true
	grep -E "$aliased" "$tmp/added" >>"$tmp/new" || true
done
# The fields and methods behind node's aliases are checked by node/aliases_test.go.
# Three fields have the type network.Network, which has moved into a group. No program can import it.
if sed -E "s#/standin/network\.#/network.#g; s#$module/((internal/)?gateway(/[a-z]+)?|(internal/node|node/internal)/[a-z]+)\.##g" "$tmp/changes" | sort -u | grep -v 'changed from \(.*\) to \1$' |
	grep -vE '^- (package )?[^ :]*/[a-z]+test[./:]'; then
	echo 'These changes break programs built on a past release. Leave an alias, or add a new name.'
	exit 1
fi
echo 'the exported API is compatible with past releases'
if [ -s "$tmp/new" ]; then
	echo 'These exported names are new since the last release, and must be kept once they are released:'
	sort -u "$tmp/new"
else
	echo 'no exported name has been added since the last release'
fi
