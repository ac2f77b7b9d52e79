#!/bin/bash
# Runs the tests of internal/store/postgres and redisbridge, and one cluster test, on current servers from
# conda-forge. The other targets use Debian's, which are the oldest that Kith supports.
set -euo pipefail
cd "$(dirname "$0")/.."
go=${GO:-go}
# docs/deployment.md names these versions.
postgres=postgresql=18 redis=redis-server=8 valkey=valkey-server=9

if ! command -v micromamba >/dev/null; then
	echo "test-servers: install micromamba, which gets the servers from conda-forge" >&2
	exit 1
fi
# Under root, PostgreSQL runs as another user, who cannot enter root's cache directory.
work=$(mktemp -d "${TMPDIR:-/var/tmp}/kith-current.XXXXXX")
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
for package in $postgres $redis $valkey; do
	(umask 022 && micromamba create --quiet -y -p "$work/${package%%=*}" --override-channels -c conda-forge "$package")
done
ln -sf valkey-server "$work/valkey-server/bin/redis-server"

# The test runner would use these servers instead of starting its own.
unset KITH_TEST_POSTGRES KITH_TEST_REDIS
status=0

# on CACHE PACKAGES... tests the packages and a cluster, with PostgreSQL and that cache server.
on() {
	local PATH=$work/postgresql/bin:$work/$1/bin:$PATH
	# The runner would skip a program that does not start, and take the system's.
	"$work/postgresql/bin/postgres" --version
	"$work/$1/bin/redis-server" --version
	"$go" run ./internal/testkit/testrun -- -vet=off -count 1 -timeout 40m -parallel 4 "${@:2}" || status=1
	"$go" run ./internal/testkit/testrun -- -vet=off -count 1 -run '^TestCluster$' ./internal/testkit/localcluster || status=1
}

on redis-server ./internal/store/postgres/... ./redisbridge/...
on valkey-server ./redisbridge/...
exit $status
