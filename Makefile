# Set-up, demo, tests and gates. `make help` lists the targets; docs/internals/development.md says what they need.
#
# Every target that compiles goes through `build_env`: one target directory, and one RocksDB for all profiles, compiled before cargo is called.
# Without these variables cargo compiles one of its own, which takes four times as long.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# `make -n` runs every recipe that names $(MAKE) itself, and with .ONESHELL that would be the whole gate.
AGAIN := $(MAKE)

# The scripts read INSTALL and FORCE from the environment; make exports command-line variables.
SCRIPTS := crates/xtask/scripts

TARGET := $(or $(CARGO_TARGET_DIR),target)
BIN := $(TARGET)/debug
RELEASE := $(TARGET)/release
ROCKSDB := $(if $(filter /%,$(TARGET)),,$(CURDIR)/)$(TARGET)/rocksdb-$(shell sed -n '/^name = "librocksdb-sys"/{n;s/.*"\(.*\)"/\1/p}' Cargo.lock)
# A changed recipe gets a new folder, which also makes cargo link the new archive.
ROCKSDB := $(ROCKSDB)-$(firstword $(shell cat crates/storage/rocksdb.sh crates/storage/crc32c.cc | cksum))
TOOLS := $(if $(filter /%,$(TARGET)),,$(CURDIR)/)$(TARGET)/tools
ROCKSDB_BUILT := [ -f "$(ROCKSDB)/librocksdb.a" ]

PREFIX ?= /usr/local
PROFILE ?= release

CITIZENS ?= 20000
BIRTHS ?= 1000
# With faults and load, of make chaos.
MINUTES ?= 10
# The number of seeds that make sim-long runs, and the first one.
SEEDS ?= 1000
FROM ?= 301
TEST_THREADS ?= $$(($$(nproc) + 4))

# What a cold and a warm build need, with the demo's data.
DISK_GIB_COLD := 12
DISK_GIB_WARM := 4
MEMORY_GIB := 6

# The power-loss tests mount a FUSE file system that drops unsynced writes.
MOUNTS := $(filter test-full verify-full,$(MAKECMDGOALS))

# Part of its name selects the target that runs an ignored test. make test-full runs every ignored
# test that has none of these parts, so each test has a target.
INTEROP := interop_
DATASET := dataset_
SLOW_DATASET := dataset_prints_on_a_chip
AS_ROOT := as_root_
UPGRADE := upgrade::released::

FIND_PROMETHEUS := PATH="$$PATH:$(TARGET)/tools/usr/bin" command -v

define build_env
export ROCKSDB_LIB_DIR="$(ROCKSDB)" ROCKSDB_STATIC=1 BANYAN_TOOLS="$(TOOLS)"
endef

# Builds the given programs in $(PROGRAMS). Cargo alone cannot build the shipped profile.
PROGRAMS = $(TARGET)/$(PROFILE:dev=debug)
define build_programs
$(if $(filter shipped,$(PROFILE)),$(SCRIPTS)/shipped.sh "$(TARGET)",cargo build --locked --workspace --profile $(PROFILE) $(addprefix --bin ,$(1)))
endef
package bench-day bench-scale bench-large bench-nation: PROFILE := shipped
bench: PROFILE := $(if $(QUICK),release,shipped)

# Runs the tests that the given arguments of the test harness select, with nextest if installed.
# Many tests mostly wait for timeouts, so more run at once than there are cores.
define run_tests
export RUST_TEST_THREADS=$(TEST_THREADS) NEXTEST_TEST_THREADS=$(TEST_THREADS)
if cargo nextest --version >/dev/null 2>&1; then
  cargo nextest run --locked --workspace --tests -- $(1)
else
  cargo test --locked --workspace --tests --no-fail-fast -- $(1)
fi
endef

.PHONY: help deps rocksdb programs build install package check-package demo clean-demo drills prometheus alerts test-tools test test-interop test-datasets test-domain test-full sim sim-long mutations chaos chaos-long chaos-tools endurance lint check-docs check-topologies check-scale verify verify-full fix audit env bench bench-tools bench-scale bench-registry bench-cards bench-duplicates

help: ## List the targets
	@echo "Banyan. Two commands do everything from a fresh clone: make demo, make test"
	echo
	grep -hE '^[a-z-]+:.*## ' $(firstword $(MAKEFILE_LIST)) | sed -E 's/^([a-z-]+):.*## (.*)/  make \1|\2/' | awk -F'|' '{ printf "%-18s %s\n", $$1, $$2 }'
	echo
	echo "  KEEP=1       make demo leaves its cluster running"
	echo "  CITIZENS=n   population of make demo (default 20000); BIRTHS=n (default 1000)"
	echo "  INSTALL=0    never install anything; name what is missing and stop"
	echo "  MINUTES=n    make chaos and make chaos-long inject faults for so long (default 10); SEED=n draws those of another run"
	echo "  SEEDS=n      make sim-long runs so many seeds (default 1000); FROM=n is the first of them (default: 301)"
	echo "  PREFIX=dir   make install puts the programs in dir/bin (default /usr/local); PROFILE=dev builds sooner, PROFILE=shipped runs faster"
	echo "  QUICK=1      make bench tries everything for a second each, and writes no document"
	echo "  FORCE=1      go on although disk or memory look too small"

deps: ## Check disk, memory and tools; install what is missing
	@if $(ROCKSDB_BUILT); then disk=$(DISK_GIB_WARM); else disk=$(DISK_GIB_COLD); fi
	MOUNTS="$(MOUNTS)" $(SCRIPTS)/deps.sh "$(TARGET)" "$$disk" $(MEMORY_GIB)

# Once for all profiles: crates/storage/rocksdb.sh says how, and why cargo does not do it.
rocksdb: deps
	@if $(ROCKSDB_BUILT); then exit 0; fi
	echo "First build: compiling RocksDB, then the Rust crates. docs/internals/development.md says how long this takes."
	crates/storage/rocksdb.sh "$(ROCKSDB)"

# --workspace selects the same dependency features as the tests, so nothing is compiled twice.
programs: rocksdb ## Build banyan and banyand
	@$(build_env)
	cargo build --locked --workspace --bin banyan --bin banyand

.PHONY: abis
abis: programs ## Also build banyan-abis, the biometric matching service
	@$(build_env)
	cargo build --locked --workspace --bin banyan-abis

build: rocksdb ## Build all programs, including the simulator and the benchmarks
	@$(build_env)
	cargo build --locked --workspace --bins

install: rocksdb ## Build banyan, banyand and banyan-abis for release and install them under PREFIX
	@$(build_env)
	$(call build_programs,banyan banyand banyan-abis)
	install -D -m 755 -t "$(DESTDIR)$(PREFIX:~/%=$(HOME)/%)/bin" "$(PROGRAMS)"/{banyan,banyand,banyan-abis}

package: rocksdb ## Build a Debian package and a tarball in target/package, with a profile-guided banyand
	@$(build_env)
	$(call build_programs,banyan banyand banyan-abis)
	rm -rf target/package
	cluster/package/build.sh "$(PROGRAMS)" target/package

check-package: abis
	@cluster/package/test.sh "$(BIN)"

demo: programs ## Seven nodes, 20,000 citizens, births, a cut-off province, the loss of the central site, a report
	@"$(BIN)/banyan" demo --citizens $(CITIZENS) --births $(BIRTHS) --report target/demo/report.json --dir target/demo $(if $(KEEP),--keep)

prometheus:
	@$(SCRIPTS)/prometheus.sh "$(TARGET)/tools"

alerts: prometheus ## Test the alert rules: what makes each fire, and what does not
	@promtool=$$($(FIND_PROMETHEUS) promtool) || { echo "alerts: promtool is missing. To install it: sudo apt-get install prometheus" >&2; exit 1; }
	"$$promtool" test rules cluster/monitoring/*alerts-test.yml

drills: programs prometheus ## Every drill on a cluster of its own; writes target/drills/summary.json
	@$(SCRIPTS)/drills.sh "$(BIN)/banyan" "$$($(FIND_PROMETHEUS) prometheus)"

bench-tools:
	@WITHOUT_ETCD="$(WITHOUT_ETCD)" $(SCRIPTS)/bench-tools.sh "$(TOOLS)"

bench: rocksdb bench-tools ## Compare with etcd and PostgreSQL; updates docs/internals/performance.md and the README. QUICK=1 runs a smoke test
	@$(build_env)
	$(call build_programs,banyan banyand banyan-bench)
	"$(PROGRAMS)/banyan-bench" peers --out target/bench $(if $(QUICK),--quick) $(if $(BASELINE),--baseline "$(BASELINE)")
	if [ -n "$(QUICK)" ]; then
	  "$(PROGRAMS)/banyan-bench" report --from target/bench/peers.json --to target/bench --draft
	  echo "bench: a smoke run; docs/internals/performance.md is not touched."
	else
	  "$(PROGRAMS)/banyan-bench" report --from target/bench/peers.json --to docs/internals --readme ./README.md
	fi

.PHONY: bench-day bench-large bench-nation
bench-day bench-scale: WITHOUT_ETCD := 1
bench-day: RUN := day $(if $(BASELINE),--baseline "$(BASELINE)")
bench-scale: RUN := scale
bench-large: RUN := scale --large $(if $(PERSONS),,--persons 20000000)
bench-nation: RUN := nation
bench-scale: rocksdb bench-tools ## Measure 200,000 and 2 million persons beside PostgreSQL; updates docs/operate/capacity.md
bench-day: rocksdb bench-tools ## Find the highest rate of a provincial day; updates the same page
bench-large: rocksdb ## Measure 20 million persons on one voter and a province; updates the same page
bench-nation: rocksdb ## Import into 68 real nodes and take the central site down; updates the same page
# With PERSONS or another PROFILE, the run is a trial and its page goes to target/bench.
bench-day bench-scale bench-large bench-nation:
	@$(build_env)
	$(call build_programs,banyan banyand banyan-bench)
	bench="$(PROGRAMS)/banyan-bench"
	"$$bench" $(RUN) $(if $(PERSONS),--persons $(PERSONS))
	"$$bench" capacity --from target/bench/$(@:bench-%=%).json --to $(if $(PERSONS)$(PROFILE:shipped=),target/bench,docs/operate)

bench-registry: rocksdb ## Ten years of events for 200,000 persons (or CITIZENS), with a site failure; writes target/bench/registry.json
	@$(build_env)
	cargo build --locked --release --workspace --bin banyan --bin banyand --bin banyan-bench
	rm -f target/bench/registry.json
	"$(RELEASE)/banyan" synth live --citizens $(if $(filter file,$(origin CITIZENS)),200000,$(CITIZENS)) --dir target/bench/registry --report target/bench/registry.json
	"$(RELEASE)/banyan-bench" campaign --report target/bench/registry.json

bench-cards: rocksdb ## Card life cycles with the matcher, and each part's CPU time; writes target/bench/cards.json
	@$(build_env)
	$(call build_programs,banyan banyand banyan-abis banyan-bench)
	"$(PROGRAMS)/banyan-bench" cards

bench-duplicates: rocksdb ## Duplicate detection compared with Splink; writes target/bench/duplicates.json
	@$(build_env)
	crates/bench/duplicates/tools.sh "$(TOOLS)/splink"
	cargo build --locked --workspace --profile $(PROFILE) --bin banyan-bench-duplicates
	"$(TOOLS)/splink/bin/python" -B crates/bench/duplicates/compare.py "$(PROGRAMS)/banyan-bench-duplicates" $(if $(QUICK),--persons 20000) $(if $(SEED),--seed $(SEED))

.PHONY: bench-biometrics
bench-biometrics: rocksdb ## Matching accuracy and search speed on BANYAN_TEST_DATA; writes target/bench/biometrics.json
	@test -f "$${BANYAN_TEST_DATA:-}/fingerprints/index.csv" || { echo "Set BANYAN_TEST_DATA; see docs/internals/biometric-accuracy.md." >&2; exit 1; }
	$(build_env)
	cargo build --locked --workspace --profile $(PROFILE) --example banyan-bench-biometrics
	"$(PROGRAMS)/examples/banyan-bench-biometrics"

.PHONY: bench-sweep
bench-sweep: rocksdb ## Rank every operation, page and everyday command by CPU time; ONLY=name selects; writes target/bench/ward.json
	@$(build_env)
	$(call build_programs,banyan banyand banyan-abis banyan-bench)
	"$(PROGRAMS)/banyan-bench" ward $(if $(SEED),--seed $(SEED)) $(if $(PERSONS),--persons $(PERSONS)) $(if $(ONLY),--only "$(ONLY)")

.PHONY: bench-outbox
bench-outbox: rocksdb ## Drain 10,000 queued births (or ITEMS) beside importing them; writes target/bench/outbox.json
	@$(build_env)
	cargo build --locked --workspace --profile $(PROFILE) --bin banyand --bin banyan-bench
	"$(PROGRAMS)/banyan-bench" outbox $(if $(ITEMS),--items $(ITEMS))

clean-demo: ## Stop a demo cluster that KEEP=1 left, and delete its data
	@if [ -x "$(BIN)/banyan" ] && [ -d target/demo ]; then
	  "$(BIN)/banyan" cluster down --dir target/demo || true
	fi
	rm -rf target/demo target/demo-test

# curl, Python, SoftHSM, SeaweedFS, an OpenID provider and clients, OpenAPI Generator and the independent readers of card packages.
test-tools:
	@source $(SCRIPTS)/apt.sh
	[ -x /usr/bin/curl ] || apt_install curl
	[ -x /usr/bin/python3 ] || apt_install python3
	crates/card/tests/tools.sh "$(TOOLS)"
	crates/http/tests/tools.sh "$(TOOLS)"
	crates/objects/tests/tools.sh "$(TOOLS)"
	crates/oidc/tests/tools.sh "$(TOOLS)"
	crates/qcvn/tests/tools.sh "$(TOOLS)"

.PHONY: test-browser
test-browser: abis ## Drive the console in Chromium; JOURNEYS=birth selects, SCREENSHOTS=dir saves pictures
	@crates/console/tests/browser/run.sh "$(BIN)/banyan" "$(TOOLS)" $(JOURNEYS)

.PHONY: test-osia
test-osia: abis test-tools ## Check the OSIA services against the files in OSIA_DIR; writes target/osia.json
	@test -f "$${OSIA_DIR:-}/pr.yaml" || { echo "Set OSIA_DIR to the OSIA v7.1 files; see docs/integrate/osia.md." >&2; exit 1; }
	$(build_env)
	rm -rf "$(TARGET)/tmp/osia" target/osia.json
	cargo test --locked --workspace --tests --quiet -- --include-ignored osia::
	bash crates/osia/tests/schemathesis.sh "$(BIN)/banyan" "$(TOOLS)" "$(TARGET)/tmp/osia" target/osia.json

.PHONY: fuzz
fuzz: deps ## Fuzz each of our parsers for five minutes, or MINUTES; TARGETS=wsq selects
	@$(build_env)
	crates/fuzz/run.sh "$(TARGET)" $$((60 * $(if $(filter file,$(origin MINUTES)),5,$(MINUTES)))) $(TARGETS)

.PHONY: test-api
test-api: programs ## Fuzz the HTTP API with Schemathesis; EXAMPLES=n requests per operation (default 100)
	@crates/http/tests/schemathesis.sh "$(BIN)/banyan" "$(TOOLS)"

test: rocksdb ## Run the tests that need only the build tools, and a small demo
	@$(build_env)
	unset BANYAN_TOOLS
	$(call run_tests,)
	"$(BIN)/banyan" demo --citizens 5000 --births 200 --report target/demo-test/report.json --dir target/demo-test
	if [ -n "$${BANYAN_TEST_DATA:-}" ]; then
	  $(AGAIN) test-datasets
	else
	  echo "test: skipped the tests on real fingerprints and faces, because BANYAN_TEST_DATA is not set."
	fi

test-datasets: rocksdb ## Run the tests on the real fingerprints and faces in BANYAN_TEST_DATA
	@test -f "$${BANYAN_TEST_DATA:-}/fingerprints/index.csv" || { echo "Set BANYAN_TEST_DATA; see docs/internals/biometric-accuracy.md." >&2; exit 1; }
	$(build_env)
	BANYAN_TEST_DATA=$$(realpath "$$BANYAN_TEST_DATA")
	$(call run_tests,--ignored $(DATASET) --skip $(SLOW_DATASET))

test-interop: rocksdb test-tools ## Install other programs and test against them: S3, an HSM, sign-in, SOAP, card readers, a browser
	@$(build_env)
	if [ -n "$${PYMRTD_DIR:-}" ]; then
	  PYMRTD_DIR=$$(realpath "$$PYMRTD_DIR")
	else
	  echo "test-interop: skipping pymrtd. Set PYMRTD_DIR; see docs/reference/card-signing.md."
	fi
	$(call run_tests,--ignored $(INTEROP) $(if $(PYMRTD_DIR),,--skip interop_pymrtd))
	crates/console/tests/browser/run.sh "$(BIN)/banyan" "$(TOOLS)" banks birth documents reviews

test-domain: deps ## Run only the tests of the registry's rules; needs no RocksDB
	@cargo test --locked --quiet -p banyan-domain --tests

.PHONY: lives
lives: deps ## Check the registry's laws on 10,000 random life histories, or LIVES from seed LIVES_FROM
	@LIVES=$(or $(LIVES),10000) cargo test --locked --release -p banyan-domain --test it lives::random_histories

test-full: rocksdb prometheus chaos-tools ## Run the slow tests, those that need FUSE or Prometheus, and the benchmarks' tests
	@$(build_env)
	skip=($(patsubst %,--skip %,$(INTEROP) $(DATASET) $(UPGRADE)))
	if [ "$$(id -u)" != 0 ]; then
	  skip+=(--skip $(AS_ROOT))
	  echo "test-full: skipping the $(AS_ROOT) tests, which need root."
	fi
	cargo test --locked --workspace --tests --no-fail-fast -- --ignored --test-threads 1 "$${skip[@]}"
	if [ -n "$${BANYAN_TEST_DATA:-}" ]; then
	  BANYAN_TEST_DATA=$$(realpath "$$BANYAN_TEST_DATA") cargo test --locked --workspace --tests -- --ignored $(SLOW_DATASET)
	fi
	cargo test --locked --workspace --bin banyan-bench --no-fail-fast -- --include-ignored

.PHONY: test-upgrade
test-upgrade: rocksdb ## Upgrade clusters of the previous release and an older one; builds them from git, or uses OLD_BIN and OLDER_BIN
	@$(build_env)
	$(SCRIPTS)/upgrade.sh "$(TARGET)"

.PHONY: test-deploy
test-deploy: abis ## Deploy, upgrade and drill on hosts with systemd and SSH, and run the container image; needs root
	@$(build_env)
	crates/cli/tests/deploy/run.sh "$(TARGET)" "$(TOOLS)" $(SCENARIOS)

sim: build ## Simulate a cluster under random faults for 300 seeds; writes target/proof/sim.json
	@"$(BIN)/banyan-sim" gate --seeds 300 --out target/proof/sim.json

sim-long: rocksdb ## Run SEEDS simulation seeds, starting at FROM, on a release build
	@$(build_env)
	cargo build --locked --workspace --release --bin banyan-sim
	"$(RELEASE)/banyan-sim" long --seeds $(SEEDS) --from $(FROM)

# The gates use the development profile, unless PROFILE is given on the command line.
mutations chaos: PROFILE := dev

# Seeded bugs are in no program that is shipped, tested or demonstrated, so this one is moved away.
mutations: rocksdb ## Check that the simulation finds each seeded bug within 50 seeds; writes target/proof/mutations.json
	@$(build_env)
	cargo build --locked --workspace --profile $(PROFILE) --bin banyan-sim --features banyan-chaos-tests/seeded-bugs
	mkdir -p target/proof
	rm -f target/proof/banyan-sim-with-bugs
	mv "$(PROGRAMS)/banyan-sim" target/proof/banyan-sim-with-bugs
	target/proof/banyan-sim-with-bugs bugs --seeds 50 --out target/proof/mutations.json

chaos-tools:
	@$(SCRIPTS)/chaos-tools.sh

chaos: rocksdb chaos-tools ## Seven real nodes, 10 minutes of faults under load; writes target/proof/chaos.json
chaos-long: rocksdb chaos-tools ## The same on a release build, for MINUTES; writes target/proof/chaos-long.json
chaos chaos-long:
	@$(build_env)
	cargo build --locked --workspace --profile $(PROFILE) --bin banyan --bin banyand --bin banyan-chaos
	"$(PROGRAMS)/banyan-chaos" --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) --report target/proof/$@.json --dir target/chaos

endurance: rocksdb ## Seven nodes under a mixed load for two hours, or as MINUTES says: memory, disk and latency must not drift. Run nothing beside it
	@$(build_env)
	cargo build --locked --release --workspace --bin banyan --bin banyand --bin banyan-bench
	"$(RELEASE)/banyan-bench" endurance --minutes $(if $(filter file,$(origin MINUTES)),120,$(MINUTES)) --out target/endurance --report target/proof/endurance.json

.PHONY: lint-scripts
lint-scripts:
	@crates/xtask/lint/run.sh "$(TOOLS)"

lint: rocksdb lint-scripts ## Check format, repository rules, clippy, and shell, Python and JavaScript files
	@$(build_env)
	cargo fmt --check
	cargo build --locked --quiet --workspace --bin banyan-xtask
	"$(BIN)/banyan-xtask" tidy
	cargo clippy --locked --workspace --all-targets -- -D warnings

check-docs: rocksdb
	@$(build_env)
	RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --no-deps --quiet

check-topologies: programs
	@for file in cluster/*.toml; do "$(BIN)/banyand" config check "$$file"; done

check-scale: build
	@"$(BIN)/banyan-bench" scale --persons 200000 --window 2 --alone --out target/bench/check
	"$(BIN)/banyan-bench" day --persons 20000 --window 2 --rate 20 --only rate,look-ups --out target/bench/check
	rm -f target/proof/live.json
	"$(BIN)/banyan" synth live --citizens 1000 --report target/proof/live.json

verify: STEPS := lint test
verify: deps ## The gate for every change: make lint and make test
verify-full: STEPS := lint test test-interop $(if $(OSIA_DIR),test-osia) check-topologies check-package alerts audit check-docs \
  test-browser test-api test-upgrade test-deploy drills test-full check-scale lives sim mutations chaos
verify-full: RESUME ?= 1
verify-full: deps ## Every suite. Skips the steps that have passed on the same tree, unless RESUME=0
verify verify-full:
	@MAKE="$(AGAIN)" RESUME="$(RESUME)" $(SCRIPTS)/verify.sh $@ "$(TARGET)/passed" $(STEPS)

fix: rocksdb ## Rewrite what can be: format, clippy's suggestions, golden scripts
	@$(build_env)
	cargo fmt
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	UPDATE=1 cargo test --workspace --tests -- scripts
	cargo fmt
	git status --short

audit: deps ## Licences, bans and sources of dependencies; advisories where their database can be fetched
	@$(SCRIPTS)/audit.sh

env: ## Variables for calling cargo by hand: eval "$(make -s env)"
	@$(ROCKSDB_BUILT) || { echo "make: RocksDB is not compiled yet. This does it: make rocksdb" >&2; exit 1; }
	printf 'export ROCKSDB_LIB_DIR=%q ROCKSDB_STATIC=1 BANYAN_TOOLS=%q\n' "$(ROCKSDB)" "$(TOOLS)"
