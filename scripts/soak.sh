#!/bin/bash
# Runs the seeded tests with new seeds for the duration SOAK, and then each long test once.
# ONLY is a regular expression that selects rows of the two lists.
set -u
cd "$(dirname "$0")/.." || exit
run="${GO:-go} run ./internal/testkit/testrun -ci -- -vet=off -count 1 -timeout 1h"

# Each row is one batch, which should take about a minute at most.
seeded=(
	"KITH_WORLDS=500 $run ./actors/user -run '^TestU(1|6|14|15|19|26)_'"
	"KITH_WORLDS=200 $run ./internal/node/worlds -run '^TestRoomWorlds'"
	"KITH_WORLDS=25 $run ./node/scenarios -run '^TestForbiddenPositions$'"
	"KITH_WORLDS=15 $run ./node/scenarios -run '^TestAllowedWorlds$'"
	"KITH_WORLDS=25 $run ./node/scenarios -run '^TestIndirectLeaks$'"
	"KITH_WORLDS=8 $run ./node/scenarios -run '^TestIndirectLeaksOnThreeNodes'"
	"KITH_WORLDS=8 $run ./node/scenarios -run '^TestForbiddenPositionsOnThreeNodes'"
	"KITH_WORLDS=4 $run ./node/scenarios -run '^TestDaysOnThreeNodes'"
	"KITH_WORLDS=500 $run ./internal/testkit/worldtest -run '^TestC4_'"
	"KITH_WORLDS=1000 $run ./internal/testkit/stage -run '^TestHistories'"
	"KITH_CLUSTERS=1 $run ./node/scenarios -run '^TestCluster_PeopleSeeEachOtherWhileNodesDie'"
	"KITH_WORLDS=5 $run ./sdk/scenarios -run '^TestScenarios//^seed_'"
	"KITH_WORLDS=3 $run ./web -run '^TestAllowed_Random'"
	"KITH_DUMPS=10 $run ./internal/store/postgres -run '^TestG(1_Raced|2_Raced|9_)'"
	"KITH_SOAK=1 $run ./internal/store/sqlite -run '^TestContract' -rapid.checks 100"
	"$run ./actors/host -rapid.checks 200"
	"$run ./geo -rapid.checks 20000"
)
long=(
	"KITH_SOAK=1 $run -parallel 4 ./node ./node/scenarios"
	"KITH_SOAK=1 $run ./internal/testkit/stage -run '^Test(Mutants|Lasting)'"
	"KITH_SOAK=1 $run ./redisbridge -run '^TestRB5'"
	"KITH_SOAK=1 $run ./redisbridge ./internal/store/postgres -run 'Contract|Differ|^TestCluster$' -rapid.checks 100"
	"${GO:-go} -C examples/dispatch test -vet=off -count 1 -timeout 1h . -seeds 1000 -seed $((RANDOM * 32768 + RANDOM + 1))"
	"KITH_KILL_ROUNDS=200 $run ./internal/store/sqlite -run '^TestS4_Killed'"
	"KITH_SOAK=1 $run $(grep -rl --include='*_test.go' --exclude-dir=bin '^func TestSoak' . | sed 's,/[^/]*$,,' | sort -u | grep -vx -e ./node -e ./node/scenarios | xargs) -run '^TestSoak'"
)

if ! [[ ${SOAK:-} =~ ^(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?$ && ${SOAK:-} ]]; then
	echo "Set SOAK to a duration, such as 90s, 20m or 1h30m." >&2
	exit 2
fi
duration=$((10#0${BASH_REMATCH[2]} * 3600 + 10#0${BASH_REMATCH[4]} * 60 + 10#0${BASH_REMATCH[6]}))
trap 'exit 130' INT
batches=0 failures=

batch() {
	batches=$((batches + 1))
	echo "--- $1"
	bash -c "$1" && return
	failures+="  $1"$'\n'
	return 1
}

# The row that has used the least time runs next. Each runs at least once, and none after it has failed.
used=()
for i in "${!seeded[@]}"; do
	[[ ${seeded[i]} =~ ${ONLY:-.} ]] && used[i]=-1
done
while [ ${#used[@]} != 0 ]; do
	next=
	for i in "${!used[@]}"; do
		[[ -z $next || ${used[i]} -lt ${used[next]} ]] && next=$i
	done
	((SECONDS < duration || used[next] < 0)) || break
	began=$SECONDS seed=$((RANDOM * 32768 + RANDOM + 1))
	if batch "KITH_SEED=$seed RAPID_SEED=$seed ${seeded[next]}"; then
		used[next]=$((used[next] + SECONDS - began + 1))
	else
		unset 'used[next]'
	fi
done

for row in "${long[@]}"; do
	[[ $row =~ ${ONLY:-.} ]] && batch "RAPID_SEED=$((RANDOM * 32768 + RANDOM + 1)) $row"
done

if [ "$failures" ]; then
	printf '\nFAIL. To repeat each failure:\n%s' "$failures"
	exit 1
elif [ $batches = 0 ]; then
	echo "ONLY matches no row of scripts/soak.sh." >&2
	exit 2
fi
echo "$batches batches passed"
