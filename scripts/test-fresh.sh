#!/bin/bash
# Runs the README's two commands, make test and make run, on the committed tree in a minimal
# Debian 12 root that has only Go, make and CA certificates. Needs Linux, root, debootstrap and curl.
#
#   AS=user      run as an ordinary user
#   CACHE=host   reuse the host's Go module and build caches, but not its test results
#   KEEP=1       keep the root, which is created in TMPDIR or /var/tmp
#   CMD=command  run this shell command instead of make test; the root then also gets the host's
#                micromamba, with which make test-integration installs Node.js
#
# The root gets the host's resolver, proxies, CA certificates, Debian mirror, Go module proxy,
# npm registry and GOFLAGS, but none of its credential files.
set -euo pipefail
cd "$(dirname "$0")/.."
tree=$(pwd -P) # the same path inside, because Go's build cache depends on it
go=${GO:-go}
suite=bookworm
root_gb=12 # Debian, the installed programs, Go's caches and the tests' files

fail() {
	echo "test-fresh: $*" >&2
	exit 1
}

# step TITLE COMMAND... runs a command and records its duration.
step() {
	local start=$SECONDS
	printf '\n==> %s\n' "$1"
	echo "$1" >"$work/step"
	"${@:2}"
	printf '%3d min %02d s  %s\n' $(((SECONDS - start) / 60)) $(((SECONDS - start) % 60)) "$1" | tee -a "$work/times"
	rm "$work/step"
}

bootstrap() {
	local sources mirror settings proxy packages=make,ca-certificates
	# If the host has no APT sources for this suite, debootstrap uses its default mirror.
	sources=$(apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' 'Origin: Debian' 2>/dev/null |
		grep -E "^deb https?://\S+ $suite(-updates|-security)? main" | sort -u || true)
	mirror=$(awk -v suite="$suite" '$3 == suite { print $2; exit }' <<<"$sources")
	settings=$(apt-config dump 2>/dev/null | grep -iE '^Acquire::(https?::Proxy|Check-Date|Check-Valid-Until)[ :]' || true)
	proxy=${http_proxy:-$(sed -n 's/^Acquire::http::Proxy "\(http.*\)";/\1/Ip' <<<"$settings")}
	env ${proxy:+"http_proxy=$proxy"} debootstrap --variant=minbase --include="$packages" "$suite" "$root" ${mirror:+"$mirror"}
	[ -z "$mirror" ] || echo "$sources" >"$root/etc/apt/sources.list"
	echo "$settings" >"$root/etc/apt/apt.conf.d/90host"
	cp -L --remove-destination /etc/resolv.conf /etc/hosts "$root/etc/"

	# The host's /dev is not mounted: debootstrap has created the basic devices.
	mount -t proc proc "$root/proc"
	mount -t sysfs -o ro sysfs "$root/sys"
	mount -t tmpfs tmpfs "$root/dev/shm"
	mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"

	local bundle
	for bundle in "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt; do
		if [ -f "$bundle" ]; then
			install -m 644 "$bundle" "$root/usr/local/share/ca-certificates/host.crt"
			chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin update-ca-certificates
			break
		fi
	done
}

# directory PATH creates a directory in the root that every user can reach.
directory() {
	local path=$1
	mkdir -p "$root$path"
	while [ "$path" != / ]; do
		chmod a+rx "$root$path"
		path=$(dirname "$path")
	done
}

# populate adds Go, the tree and the caches, and sets inside to the prefix of a command in the root.
populate() {
	local goroot name value home=/root path=/usr/sbin:/usr/bin:/sbin:/bin flags=${GOFLAGS:-} variables=()
	goroot=$("$go" env GOROOT)
	directory "$goroot"
	cp -RLT --preserve=timestamps "$goroot" "$root$goroot"
	if [ -n "${CMD:-}" ] && value=$(command -v micromamba); then
		install -m 755 "$value" "$root/usr/bin/micromamba"
	fi
	directory "$tree"
	git archive HEAD | tar -x -C "$root$tree"
	if [ "$as" = user ]; then
		home=/home/user path=/usr/bin:/bin
		chroot "$root" /usr/sbin/useradd --create-home --uid 1000 --user-group user
		chown -R 1000:1000 "$root$tree"
	fi
	if [ "$cache" = host ]; then
		flags+=" -count=1"
		for name in GOMODCACHE GOCACHE; do
			value=$("$go" env "$name")
			variables+=("$name=$value")
			mkdir -p "$value"
			directory "$value"
			if [ "$as" = root ]; then
				mount --bind "$value" "$root$value"
			else
				# The user must own the cache. Files may vanish while the host uses it.
				cp -aT --reflink=auto "$value" "$root$value" || echo "the copy of $name is incomplete"
				chown -R 1000:1000 "$root$value"
			fi
		done
	fi
	for name in GOPROXY GOSUMDB GONOPROXY GONOSUMDB; do
		variables+=("$name=$("$go" env "$name")")
	done
	for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY TERM; do
		[ -z "${!name:-}" ] || variables+=("$name=${!name}")
	done
	if value=$(npm config get registry 2>/dev/null); then
		variables+=("npm_config_registry=$value")
	fi
	inside=(chroot --userspec="$as:$as" "$root" /usr/bin/env -i --default-signal=INT -C "$tree" "HOME=$home" "PATH=$goroot/bin:$path"
		"GOFLAGS=$flags" NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "${variables[@]}")
}

# await SECONDS WHAT COMMAND... repeats a command until it succeeds.
await() {
	local end=$((SECONDS + $1))
	until "${@:3}"; do
		[ "$SECONDS" -lt "$end" ] || fail "waited $1 s for $2"
		sleep 1
	done
}

demo_ended() { ! kill -0 "$demo" 2>/dev/null; }
demo_gone() { ! kill -0 -- "-$demo" 2>/dev/null; }

demo_ready() {
	! demo_ended || fail "make run ended by itself"
	grep -q '/v1/nearby' "$work/demo.log"
}

# printed LABEL returns the value that the demo has printed beside a label.
printed() { awk -v label="$1" '$1 == label && NF == 2 { print $2; exit }' "$work/demo.log"; }

# call USER PATH [CURL ARGUMENTS] calls the demo's API with the user's token.
call() {
	curl -fsS --noproxy '*' --max-time 60 -H "Authorization: Bearer $(printed "$1")" "${@:3}" "$(printed http)$2"
}

sees() { [[ $(call "$1" /v1/nearby) == *"\"user\":\"$2\""* ]]; }

try_demo() {
	local user fix
	: >"$work/demo.log"
	setsid "${inside[@]}" make run ARGS=--tokens </dev/null > >(tee "$work/demo.log") 2>&1 &
	demo=$!
	await 1800 "the demo to start" demo_ready
	for user in alice bob; do
		fix=$(grep -F "Bearer $(printed "$user")' -d" "$work/demo.log" | grep -o '{"fixes".*}') || fail "the demo printed no fix for $user"
		call "$user" /v1/fixes -H 'Content-Type: application/json' -d "$fix"
	done
	await 120 "Alice to see Bob" sees alice bob
	await 120 "Bob to see Alice" sees bob alice
	echo "Alice and Bob see each other; sending Ctrl-C"
	kill -INT -- "-$demo"
	await 120 "the demo to stop" demo_gone
	! compgen -G "$root/tmp/kith-dev-*" || fail "the demo left its data behind"
}

# check_space DIRECTORY fails if the root would fill the file system.
check_space() {
	local free copies need=$root_gb advice="free some, or set TMPDIR"
	if [ "$as" = user ] && [ "$cache" = host ]; then
		copies=$({ du -skc "$("$go" env GOMODCACHE)" "$("$go" env GOCACHE)" 2>/dev/null || true; } | awk 'END { print $1 }')
		need=$((need + (copies >> 20) + 1)) advice="run go clean -cache, omit CACHE=host, or set TMPDIR"
	fi
	free=$(df -Pk "$1" | awk 'NR == 2 { print int($4 / 1048576) }')
	[ "$free" -ge "$need" ] || fail "this needs about $need GB in $1, which has $free GB free; $advice"
}

finish() {
	local status=$?
	printf '\n==> Summary\n'
	cat "$work/times"
	[ ! -e "$work/step" ] || echo "      FAILED  $(cat "$work/step")"
	if [ -n "${KEEP:-}" ]; then
		echo "The root is kept in $work/root"
	else
		rm -rf --one-file-system "$work"
	fi
	exit "$status"
}

as=${AS:-root} cache=${CACHE:-none}
trap 'exit 130' INT TERM
if [ "${1:-}" = --in-namespace ] && [ $$ = 1 ]; then
	work=$2 root=$2/root
	step "Install a minimal Debian 12" bootstrap
	step "Add Go and commit $(git rev-parse --short HEAD)" populate
	step "${CMD:-make test}, as $as" "${inside[@]}" bash -c "${CMD:-make test}"
	step "make run, as $as" try_demo
	exit
fi

[[ $as =~ ^(root|user)$ ]] || fail "AS must be root or user"
[[ $cache =~ ^(none|host)$ ]] || fail "CACHE must be host or unset"
[ "$(uname -s)" = Linux ] && [ "$(id -u)" = 0 ] || fail "this needs root on Linux"
for program in "$go" curl debootstrap git unshare; do
	command -v "$program" >/dev/null || fail "$program is not in PATH"
done
git diff --quiet HEAD || echo "test-fresh: uncommitted changes are not tested"
parent=${TMPDIR:-/var/tmp}
check_space "$parent"
umask 022
work=$(mktemp -d "$parent/kith-fresh.XXXXXX")
: >"$work/times"
trap finish EXIT
# Mounts and processes end with these namespaces, so none is left when finish deletes the root.
unshare --mount --propagation private --pid --fork --kill-child --mount-proc bash scripts/test-fresh.sh --in-namespace "$work"
