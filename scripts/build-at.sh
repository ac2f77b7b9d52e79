#!/bin/sh
# Builds programs from another commit, for the benchmarks that compare it with this tree:
#
#	build-at.sh OUT COMMIT [BUILD FLAG...] PACKAGE...
#
# It prints the directory that has them, OUT/at/HASH. The benchmarks are those of that commit,
# because they use its internal packages. Check that a workload is the same before you compare its figures.
set -eu
out=$1 name=$2
shift 2
commit=$(git rev-parse --quiet --verify --short=8 "$name^{commit}") || {
	echo "AT=$name is not a commit of this repository; in a shallow clone, run git fetch --unshallow" >&2
	exit 1
}
mkdir -p "$out/at/$commit"
programs=$(cd "$out/at/$commit" && pwd)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT

git archive "$commit" | tar -x -C "$tree"
"${GO:-go}" -C "$tree" build -o "$programs/" "$@" >&2
echo "$programs"
