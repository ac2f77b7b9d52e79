#!/bin/bash
# Compares two builds of bench/textbook: alternate.sh OLD NEW [flags for both]
#
# Each prepares its users and is then paused. During the measurement they take turns, so that
# both meet the same changes in the machine's speed. Only their CPU time is meaningful.
set -eu
programs=("$1" "$2")
shift 2
logs=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -r "$logs"' EXIT

running() { kill -0 "${pids[$1]}" 2>/dev/null; }
signal() { kill "-$1" "${pids[$2]}" 2>/dev/null || true; }

for i in 0 1; do
	echo "preparing ${programs[i]}"
	: >"$logs/$i"
	"${programs[i]}" "$@" >>"$logs/$i" 2>&1 &
	pids[i]=$!
	while running $i && ! grep -q '^measuring$' "$logs/$i"; do sleep 0.1; done
	signal STOP $i
done
while running 0 || running 1; do
	for i in 0 1; do
		if running $i; then
			signal CONT $i
			sleep 0.3
			signal STOP $i
		fi
	done
done
for i in 0 1; do
	wait "${pids[i]}" || { tail -n 20 "$logs/$i" >&2; exit 1; }
	echo "${programs[i]}"
	grep -E '^kith:|brute force' "$logs/$i"
done
pids=()
sed -n 's/.*fixes_per_cpu_s=\([0-9]*\).*/\1/p' "$logs/0" "$logs/1" |
	awk '{ rate[NR] = $1 } END { printf "old_per_cpu_s=%d new_per_cpu_s=%d ratio=%.2f\n", rate[1], rate[2], rate[2] / rate[1] }'
