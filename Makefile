# Kith. `make` lists what can be made.

SHELL       := /bin/bash
.SHELLFLAGS := -o pipefail -c

GO ?= go
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.20.6
# go test for the targets that select tests or benchmarks by name. It fails if none ran.
SELECT := $(GO) run ./internal/testkit/testrun -plain --
# Where outputs go that nobody commits.
OUT := bin
# Each fuzz target runs this long.
FUZZTIME ?= 60s
# The time that the seeded tests of `make soak` share.
SOAK ?= 15m
# Which faults `make faults` injects.
FAULTS ?= .
# Which benchmarks `make bench` runs, how often, and where; how often `make
# benchdiff` and `make bench-save` run them.
BENCH      ?= .
BENCHCOUNT ?= 1
BENCHDIRS  ?= bench web
BENCHRUNS  ?= 6

# The sources may stand in somebody else's checkout, where git refuses to answer.
# The other flags are the same for all targets, so the binary, the tests and the linters share their
# compiled packages, also between checkouts. No target links debug information.
export GOFLAGS := $(GOFLAGS) -buildvcs=false -trimpath -gcflags=all=-dwarf=false
export CGO_ENABLED := 0
# Any version of git knows the commit; a tarball knows none.
COMMIT := $(shell git describe --always --dirty --exclude '*' 2>/dev/null)
# Replaces the release number that `kith version` prints.
VERSION :=
# The profile for optimizing released binaries. A build with it shares no compiled package with other
# builds, so it is not named default.pgo, which every build would use. `make build PGO=1` uses it.
PROFILE := cmd/kith/release.pgo
RELEASE_NUMBER := $(shell sed -n 's/^const release = "\(.*\)"/\1/p' cmd/internal/cli/version.go)

.DEFAULT_GOAL := help
.PHONY: help run cluster compat faults dist release-check release-number build web test test-integration test-containers test-servers test-fresh race check format lint fuzz bench bench-days bench-places bench-strangers bench-lingering bench-textbook bench-actors bench-savina bench-width bench-rivals bench-reconnect bench-hour bench-database bench-locks bench-block profile bench-textbook-release bench-node bench-doc bench-save benchdiff golden demo attack soak clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

run: build ## build and start Kith for trying out: one process, simulated people, loopback only; ARGS=--tokens
	$(OUT)/kith dev $(ARGS)

cluster: build ## start a local cluster: Redis, PostgreSQL with a standby, three nodes, nginx and simulated people
	@$(GO) build -o $(OUT)/cluster ./internal/testkit/localcluster/run
	@exec $(OUT)/cluster -kith $(OUT)/kith

build: ## build bin/kith; PGO=1 optimizes it as a release
	$(GO) build $(if $(PGO),-pgo=$(PROFILE)) -ldflags '-s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)' -o $(OUT)/kith ./cmd/kith

dist: ## build archives for Linux and macOS, and Debian packages, into bin/dist
	CGO_ENABLED=0 GOOS=windows $(GO) build -trimpath -o /dev/null ./cmd/kith
	mkdir -p $(OUT) && GO='$(GO)' sh scripts/notices.sh >$(OUT)/THIRD-PARTY-NOTICES
	KITH_RELEASE=$(RELEASE_NUMBER) KITH_COMMIT=$(COMMIT) $(GORELEASER) release --snapshot --clean

profile: ## renew the profile for optimizing released binaries (Linux, idle machine); commit it
	mkdir -p $(OUT)
	GOMEMLIMIT=350MiB $(GO) run ./bench/textbook -users 200000 -for 15s -cpuprofile $(OUT)/actors.pprof
	$(MAKE) --no-print-directory bench-node USERS=50000 FOR=2m ARGS='-failures=none -cpuprofile $(OUT)/node.pprof'
	for p in actors node; do $(GO) run ./bench/internal/trimprofile <$(OUT)/$$p.pprof >$(OUT)/$$p.trimmed || exit; done
	$(GO) tool pprof -symbolize=none -proto -output $(PROFILE) $(OUT)/actors.trimmed $(OUT)/node.trimmed

release-number: ## print the release number of this tree
	@echo $(RELEASE_NUMBER)

# Random cases are the same each time here, and new ones in make soak and make fuzz.
test test-integration: export RAPID_SEED ?= 1
# The race detector neither sleeps at exit, nor remaps its shadow memory for each large allocation.
test test-integration: export GORACE ?= atexit_sleep_ms=0 clear_shadow_mmap_threshold=67108864
# The compiler, the linker and the tests spend less time collecting garbage.
test test-integration lint compat: export GOGC ?= 300
# The tests' databases create and sync many files, so they live in memory if it has 8 GB free and allows programs.
test test-integration: export TMPDIR ?= $(shell findmnt -bno AVAIL,OPTIONS /dev/shm 2>/dev/null | awk '{ free = /noexec/ ? 0 : $$1 } END { print (free > 8e9 ? "/dev/shm" : "/tmp") }')
TESTFLAGS = $(if $(RACE),-race) -- -timeout 40m -vet=off -p 3 -parallel 4

test: ## run the tests that need only Go; RACE=1 adds the race detector
	@$(GO) run ./internal/testkit/testrun -tier unit $(TESTFLAGS)

test-integration: ## run the tests of real servers, processes, browsers and SDKs; as root, installs their programs; RACE=1
	@$(GO) run ./internal/testkit/testrun -tier integration $(TESTFLAGS)

test-containers: ## build the image, and run the manual's commands for it and for Compose (Linux, root); ENGINE=podman|docker ONLY=regexp
	KITH_TEST_ENGINE='$(ENGINE)' $(SELECT) -tags containers -vet=off -count 1 -v -timeout 60m -run '$(ONLY)' ./internal/testkit/containers

test-servers: ## test the stores and a cluster on current PostgreSQL, Redis and Valkey; needs micromamba
	@GO='$(GO)' bash scripts/test-servers.sh

test-fresh: ## run make test and make run in a minimal Debian 12 (Linux, root); AS=user CACHE=host KEEP=1 CMD=command
	@GO='$(GO)' bash scripts/test-fresh.sh

race: ## run the tests that need only Go with the race detector, twice, in shuffled order
	CGO_ENABLED=1 $(GO) test -race -short -shuffle on -count 2 -timeout 40m -skip ^TestSoakOnly ./...

check: lint test ## before each commit: make lint and make test

compat: ## check the last release's documented Go programs, the list of public names, and the data of all releases
	$(GO) test -v -vet=off ./internal/testkit/compat -install

faults: build ## inject faults into clusters of real processes (Linux, root); FAULTS=regexp SCENARIOS=regexp RUNS=1 USERS=4000
	KITH_TEST_USERS='$(USERS)' KITH_TEST_RUNS='$(RUNS)' KITH_TEST_BINARY='$(CURDIR)/$(OUT)/kith' $(SELECT) -tags faults -count 1 -v -timeout 3h -parallel 2 \
		-run '^TestFault_($(FAULTS))/($(SCENARIOS))' ./internal/testkit/localcluster

lint: ## check format, and run vet and staticcheck
	@bad=$$($(GO) tool gofumpt -l .) || exit 1; \
	if [ -n "$$bad" ]; then printf 'make format would change:\n%s\n' "$$bad"; exit 1; fi
	$(GO) vet -tags faults,containers ./...
	$(GO) tool staticcheck -tags faults,containers ./...
	@# In a workspace, the examples share the compiled packages of this module.
	@mkdir -p $(OUT) && rm -f $(OUT)/examples.work
	GOWORK='$(abspath $(OUT))/examples.work' $(GO) work init . examples/convoy examples/dispatch examples/trip
	GOWORK='$(abspath $(OUT))/examples.work' $(GO) vet ./examples/convoy ./examples/dispatch ./examples/trip
	$(GO) tool staticcheck examples/convoy/*.go
	$(GO) tool staticcheck examples/dispatch/*.go
	$(GO) tool staticcheck examples/trip/*.go

web: ## build the pages from web/src into web/dist, which is committed
	cd web && npm ci --no-progress && npm run build

format: ## format all Go files
	$(GO) tool gofumpt -w .

fuzz: ## run every fuzz target for FUZZTIME (60s); ONLY=regexp
	@GO='$(GO)' FUZZTIME='$(FUZZTIME)' sh scripts/fuzz.sh

bench: ## run the benchmarks (35 minutes); BENCH=regexp BENCHCOUNT=n BENCHDIRS='geo wire'
	@mkdir -p $(OUT)
	@sh scripts/machine.sh
	$(GO) run ./internal/testkit/testrun -bench -- -run '^$$' -bench '$(BENCH)' $(if $(filter bench,$(BENCHDIRS)),,-benchmem) -count $(BENCHCOUNT) -timeout 120m \
		$(foreach d,$(BENCHDIRS),./$(d)/...) | tee $(OUT)/bench.txt

bench-places: ## score arrivals and departures on recorded and simulated phones (1 minute); DATA=directory DAYS=700 SEED=4
	@$(GO) run ./bench/places $(if $(DATA),-data $(DATA)) $(if $(DAYS),-days $(DAYS)) $(if $(SEED),-seed $(SEED))

bench-strangers: ## report whether people find each other in a town and at a conference, in virtual time (1 to 2 minutes)
	@sh scripts/machine.sh
	@KITH_BENCH_STRANGERS=1 $(SELECT) -C node/scenarios -count 1 -run '^TestBenchStrangers$$' -timeout 0

bench-lingering: build ## measure a tick of people who linger in one city, on three real nodes (Linux, root, 5 minutes); PEOPLE=100000
	@sh scripts/machine.sh
	@KITH_BENCH_LINGERING=$(or $(PEOPLE),100000) KITH_TEST_BINARY='$(CURDIR)/$(OUT)/kith' $(SELECT) -C internal/testkit/localcluster -tags faults -count 1 -run '^TestBenchLingering$$' -timeout 20m

bench-textbook: export GOMEMLIMIT ?= 21000MiB
bench-textbook: ## measure the user actors beside the floor; USERS=1000000 NEAR=4 FOR=1m
	@sh scripts/machine.sh
	@$(GO) run -pgo=$(PROFILE) ./bench/textbook $(if $(USERS),-users $(USERS)) $(if $(NEAR),-near $(NEAR)) $(if $(FOR),-for $(FOR))

# AT=commit names another version of Kith. A target that compares two versions uses the last release
# without it; any other target then measures this tree.
LAST_RELEASE := e6275f1a
# $(call build-at,PACKAGES) builds them at that commit, into the directory in the shell variable at.
build-at = at=$$(GO='$(GO)' sh scripts/build-at.sh '$(OUT)' '$(or $(AT),$(LAST_RELEASE))' $1)
# $(call run-at,NAME) runs bench/NAME.
run-at = $(if $(AT),$(call build-at,./bench/$1) && "$$at/$1",$(GO) run ./bench/$1)

bench-node: ## measure full nodes in an ordinary hour, and then their failures (Linux, 20 minutes); USERS=250000 NEAR=4 NODES=1 FOR=5m AT=commit ARGS=-help
	@sh scripts/machine.sh
	@$(call run-at,node) -cache $(OUT)/bench-node $(if $(USERS),-users $(USERS)) $(if $(NEAR),-near $(NEAR)) $(if $(NODES),-nodes $(NODES)) $(if $(FOR),-for $(FOR)) $(ARGS)

bench-actors: ## compare the runtime with Erlang, protoactor and goroutines (Linux, 5 minutes); ROUNDS=5 ONLY=regexp
	@sh scripts/machine.sh
	@$(GO) run ./bench/actors $(if $(ROUNDS),-rounds $(ROUNDS)) $(if $(ONLY),-only '$(ONLY)')

bench-savina: ## compare the runtime with Erlang on the Savina suite (Linux, 5 minutes); ROUNDS=5 ONLY=regexp CHECK=20 ARGS=-help
	@sh scripts/machine.sh
	@$(GO) run ./bench/savina $(if $(ROUNDS),-rounds $(ROUNDS)) $(if $(ONLY),-only '$(ONLY)') $(if $(CHECK),-check $(CHECK)) $(ARGS)

bench-width: ## measure every route, message and command at two sizes (Linux, 10 minutes); ONLY=regexp ARGS=-help
	@sh scripts/machine.sh
	@$(GO) run ./bench/width $(if $(ONLY),-only '$(ONLY)') $(ARGS)

KITH_BENCH_CENTRIFUGO ?= $(abspath $(OUT))/centrifugo
$(abspath $(OUT))/centrifugo:
	GOBIN='$(@D)' $(GO) install github.com/centrifugal/centrifugo/v6@v6.9.1

bench-rivals: export GOMEMLIMIT ?= 20GiB
bench-rivals: $(KITH_BENCH_CENTRIFUGO) ## compare with Erlang, Redis, protoactor and Centrifugo (Linux); USERS=200000 NEAR=4 FOR=15s
	@sh scripts/machine.sh
	@$(GO) run ./bench/rivals $(if $(USERS),-users $(USERS)) $(if $(NEAR),-near $(NEAR)) $(if $(FOR),-for $(FOR))
	@KITH_BENCH_CENTRIFUGO='$(abspath $<)' $(SELECT) ./bench -run '^$$' -bench Centrifugo -benchtime 1x

bench-reconnect: $(KITH_BENCH_CENTRIFUGO) ## only the reconnects of bench-rivals (Linux, 1 minute); CLIENTS=8000
	@sh scripts/machine.sh
	@KITH_BENCH_CENTRIFUGO='$(abspath $<)' $(SELECT) -vet=off ./bench -run '^$$' -bench CentrifugoReconnect -benchtime 1x

bench-database: ## the database's part of an ordinary hour, beside the last release (Linux, 20 minutes); ACCOUNTS=100000 FOR=2s AT=commit
	@sh scripts/machine.sh
	@$(call build-at,./bench/database) && KITH_BENCH_AT="$$at" $(SELECT) ./bench -run '^$$' -bench '^BenchmarkDatabase$$' -benchtime 1x -timeout 0 -v

bench-locks: ## the writes of ten million users, in slow motion (Linux, 3 minutes); LOAD=1 NODES=40 SLOW=40 FOR=2m AT=commit
	@sh scripts/machine.sh
	@$(call run-at,locks) $(if $(LOAD),-load $(LOAD)) $(if $(NODES),-nodes $(NODES)) $(if $(SLOW),-slow $(SLOW)) $(if $(FOR),-for $(FOR))

bench-block: ## one block on an idle PostgreSQL and on SQLite, beside the last release (Linux, 1 minute); AT=commit
	@sh scripts/machine.sh
	@$(call build-at,./bench/locks) && $(GO) run ./bench/locks -beside "$$at/locks"

bench-hour: $(KITH_BENCH_CENTRIFUGO) ## an ordinary hour beside the last release and Centrifugo (Linux, 30 minutes); USERS=6000 FOR=3m IDLE=30s NODES='3 1' TICKS= AT=commit
	@sh scripts/machine.sh
	@$(call build-at,./cmd/kith ./bench/phones) && KITH_BENCH_AT="$$at" KITH_BENCH_CENTRIFUGO='$(abspath $<)' \
		$(SELECT) ./bench -run '^$$' -bench Hour -benchtime 1x -timeout 0 -v

bench-textbook-release: USERS ?= 3000000
bench-textbook-release: ## compare the user actors with the last release's, in turns (Linux, 11 GB); USERS=3000000 AT=commit
	@sh scripts/machine.sh
	$(GO) build -pgo=$(PROFILE) -o $(OUT)/textbook-tree ./bench/textbook
	@$(call build-at,-pgo=$(PROFILE) ./bench/textbook) && \
		GOMEMLIMIT=$$(($(USERS) * 1750 / 1000000))MiB bash scripts/alternate.sh "$$at/textbook" $(OUT)/textbook-tree -users $(USERS) -for 1s

bench-doc: $(KITH_BENCH_CENTRIFUGO) ## measure the tables of "Nodes and components" in docs/benchmarks.md, and rewrite them
	@KITH_BENCH_CENTRIFUGO='$(abspath $<)' KITH_BENCH_DOC='$(CURDIR)/docs/benchmarks.md' $(MAKE) --no-print-directory bench BENCHDIRS=bench \
		BENCH='^Benchmark(Centrifugo|EndToEnd|Cluster|History|ImportFriends|PostgresHistory|CachePut|FeedPublish|RoomSockets|Strangers)\b'

bench-save: ## run the benchmarks BENCHRUNS (6) times and keep them as the baseline
	@$(MAKE) --no-print-directory bench BENCHCOUNT=$(BENCHRUNS)
	@mv $(OUT)/bench.txt $(OUT)/bench-baseline.txt

benchdiff: ## run the benchmarks BENCHRUNS (6) times and compare them with the baseline
	@test -f $(OUT)/bench-baseline.txt || { echo 'no baseline: run make bench-save on the commit to compare with'; exit 1; }
	@$(MAKE) --no-print-directory bench BENCHCOUNT=$(BENCHRUNS)
	$(GO) tool benchstat -ignore found,machine $(OUT)/bench-baseline.txt $(OUT)/bench.txt

golden: ## write the golden files anew; review the diff
	@dirs=$$(grep -rlE --include='*_test.go' 'flag\.Bool\("rewrite"' . | xargs -r -n1 dirname | sort -u); \
	if [ -z "$$dirs" ]; then echo 'no package has golden files'; else $(GO) test -count 1 $$dirs -rewrite; fi
	$(GO) test -count 1 ./docs -rewrite # after openapi.json, which it reads

demo: ## run the scenarios of the documentation end to end, and show them
	$(SELECT) -count 1 -run '^TestDemo' -v -timeout 30m ./cmd/node/e2e

attack: ## try to find out where strangers are, at all latitudes, and without each defence
	KITH_ATTACK=1 GOTESTSUM_FORMAT=standard-verbose $(GO) run ./internal/testkit/testrun -- -count 1 -run '^TestAttack_' -timeout 90m ./node/scenarios | grep -v '^{'

soak: ## run the seeded tests with new seeds for SOAK=15m, and then the long tests; ONLY=regexp
	@GO='$(GO)' SOAK='$(SOAK)' bash scripts/soak.sh

release-check: ## run everything that a release must pass (Linux, root, hours); STAGE='ci faults test-containers test-servers soak attack demo fuzz dist'
	@FUZZTIME="$${FUZZTIME:-10s}" bash scripts/release-check.sh $(STAGE)

clean: ## remove what was built
	rm -rf $(OUT)

bench-days: ## score what friends see against simulated days; DAYS=240 SEED=1 NODES=1; DAYS=1 prints the day's log
	@KITH_BENCH_DAYS=$(or $(DAYS),240) KITH_SEED=$(SEED) KITH_NODES=$(NODES) GOGC=300 $(SELECT) -C node/scenarios -vet=off -count 1 -run '^TestBenchDays$$' -timeout 0
