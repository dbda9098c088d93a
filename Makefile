# The commands of the project. `make test` and `make demo` set up what they need themselves.
SHELL := /bin/bash
SWIFT_FILES = $(shell git ls-files -co --exclude-standard '*.swift' | grep -v '^Sources/Shared/EtcdProtos/')
# Swift's own libraries are linked in: the program runs where there is no Swift, and calls to them take no detour.
# With a section for each function, and with none kept for being public, the linker can drop those that nothing calls.
RELEASE_FLAGS := -c release --static-swift-stdlib \
	-Xcc -ffunction-sections -Xcc -fdata-sections \
	-Xswiftc -Xfrontend -Xswiftc -function-sections -Xswiftc -Xfrontend -Xswiftc -internalize-at-link
RELEASE := swift build $(RELEASE_FLAGS)
# Clang writes no index for editors, which takes a quarter of its time for BoringSSL. SwiftPM's own switch for that
# breaks the discovery of tests.
export CCC_OVERRIDE_OPTIONS := \#X-index-store-path
# Tests and demos must never connect to the current context of whoever runs them.
export CONFIGSYNC_CONTEXTS_FILE := /dev/null
ONLY ?=
ifneq ($(ONLY),)
export ONLY
endif

.PHONY: setup build release package image arm64 installs production upgrade test scenario debian check demo bench bench-details soak daemon-history vault-expiry record-costs round-trip file-flags certificates sso forges rollouts rollout-fleet fleet kubernetes failures simulate search mutants fuzz coverage readers library api format protos
.DEFAULT_GOAL := build

setup:
	@Scripts/setup.sh

build:
	@Scripts/setup.sh --build
	Scripts/with-precompiled.sh swift build --product configsync

# The program as it is to be installed, in dist/.
release:
	@Scripts/setup.sh --build build-essential pkg-config
	$(RELEASE) --product configsync
	@Packaging/release.sh

package: release
	@Scripts/setup.sh --build debhelper lintian
	@Packaging/package.sh

# Needs root.
image: release
	@Scripts/setup.sh --build buildah mmdebstrap
	@Packaging/image.sh

# Cross-compiles the binary, package and image for arm64, and tests them under QEMU. Needs root. Unfinished: see decision 0056.
arm64:
	@Scripts/setup.sh --build buildah mmdebstrap qemu-user-static iproute2 etcd-client
	@Packaging/arm64.sh $(RELEASE_FLAGS)
	@ARCHITECTURE=arm64 Packaging/image.sh
	@Tests/Installs/image.sh
	@Tests/Installs/arm64.sh

# Installs the package in new roots of Debian, and runs the image. Needs root.
installs: package image
	@Scripts/setup.sh --build iproute2 systemd-container
	@Tests/Installs/debian.sh bookworm
	@Tests/Installs/debian.sh trixie
	@Tests/Installs/image.sh

# Runs the production guide on three hosts that boot systemd; `make test` runs it without systemd. Needs root.
production: setup build
	@Scripts/setup.sh --build systemd-container dbus
	@Tests/Installs/production.sh .build/debug/configsync

# Replaces three members of a released commit under writes. FORMER=PROGRAM saves building it.
FROM ?= 50f4c3f
upgrade: setup release
	@Tests/Benchmarks/upgrade.py $(FROM) $(FORMER)

# ONLY=Raft tests one module and what it needs. With CI=true, a skipped test fails the run unless it is listed.
# Swift Testing starts all tests at once by default, and their servers then wait for minutes for a processor.
test: export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH ?= $(shell echo $$((3 * $$(nproc))))
test: setup check
ifeq ($(CI),true)
	@rm -f .build/test-events.jsonl
	Scripts/with-precompiled.sh swift test --event-stream-output-path .build/test-events.jsonl
	@Scripts/skips.py .build/test-events.jsonl Tests/allowed-skips.txt
else
	Scripts/with-precompiled.sh swift test
endif

# One CLI scenario, without building the test targets: `make scenario NAME=Consumers/exec`.
scenario: setup build
	@Scripts/scenario.sh '$(NAME)'
	@echo '$(NAME) passed'

# Build and tests on another release of Debian: `make debian RELEASE_NAME=trixie`. Needs root.
debian:
	@Scripts/debian.sh $(or $(RELEASE_NAME),trixie)

check:
	@Scripts/check.sh $(SWIFT_FILES)

demo: build
	@Scripts/demo.sh

# The table of Documentation/performance.md. FORMER=BINARY saves the build of the former release; FLAGS=--help lists more.
bench: setup
	@Scripts/setup-bench.sh
	$(RELEASE) --product configsync
	@Tests/Benchmarks/targets.py $(if $(FORMER),--former $(FORMER)) $(FLAGS)

# The other figures of Documentation/internals/benchmarks.md.
# The console comes last: a slow machine misses its budgets, and that ends the run.
bench-details: setup
	@Scripts/setup-bench.sh
	$(RELEASE) --product configsync
	$(RELEASE) --product compile-bench
	$(RELEASE) --product reload-bench
	@Tests/Benchmarks/configuration.py
	@Tests/Benchmarks/security.py
	@Tests/Benchmarks/encryption.py
	@Tests/Benchmarks/scale.py
	@Tests/Benchmarks/compile.py
	@Tests/Benchmarks/latency.py
	@Tests/Benchmarks/reload.py
	@.build-etcd/clients/browser/bin/python Tests/Benchmarks/console.py

# One daemon fetches 5,000 commits, and its resources and those of the members must stay flat. `make test` has a short form.
COMMITS ?= 5000
soak: setup
	$(RELEASE) --product configsync
	@ulimit -n 256 && Tests/Benchmarks/soak.py --commits $(COMMITS)

# Kills and races daemons over 500 real commits, on a member and on etcd. `make test` has a short form.
daemon-history: setup
	LONG_HISTORY=1 Scripts/with-precompiled.sh swift test --filter DaemonProcessTests

# Commands and a daemon's start must read at most twice as many bytes at 100,000 commits as at 1,000.
record-costs: setup
	$(RELEASE) --product configsync
	@Tests/Benchmarks/record_costs.py

# Random documents, or with FILES=FOLDER real files, must come back from every format of `render` as they were committed.
round-trip: setup build
	@DOCUMENTS=$(or $(DOCUMENTS),300) SEED=$(or $(SEED),1) FILES='$(abspath $(FILES))' Scripts/scenario.sh Consumers/round-trip

# Signs in to the console and with `login` at two real OIDC issuers, across three key rotations each.
sso: export ROTATIONS ?= 3
sso: setup build
	@Scripts/glewlwyd.sh >/dev/null
	@Scripts/scenario.sh Console/sso-vault
	@Scripts/scenario.sh Console/sso-glewlwyd
	@Scripts/scenario.sh Console/login-plaintext
	@echo 'single sign-on passed'

# Pull requests at a real Gitea. `make test` runs only the short scenarios.
forges: setup build
	@for script in $$(grep -l '^#!' Tests/CLITests/Forges/*.sh); do \
		Scripts/scenario.sh "Forges/$${script##*/}" && echo "$${script##*/} passed" || exit; done

# All scenarios of staged rollouts, with their deadlines. `make test` runs three. PROGRAM=BINARY saves the build.
rollouts: setup $(if $(PROGRAM),,build)
	@Scripts/rollouts.sh $(abspath $(PROGRAM))

# 200 instances get 200 good and 20 bad commits while reconcilers and members are killed; then withdrawals are timed.
rollout-fleet: setup
	$(RELEASE) --product configsync
	@Tests/Benchmarks/rollouts.py

# A member and relays with up to 100,000 clients, beside etcd and its proxy.
fleet: setup
	$(RELEASE) --product configsync
	@Tests/Benchmarks/fleet.py

# Generated certificates must get the same verdicts from etcd and from configsync. `make test` has a short form.
certificates: setup build
	@.build-etcd/clients/secrets/bin/python -B Tests/Certificates/differential.py .build/debug/configsync "$$(Scripts/newest-etcd.sh)" $(SETUPS)

# Secrets must stay readable for five minutes with Vault tokens that last 10 seconds. DURATION=60 is a shorter run.
vault-expiry: setup build
	@AUTH=token Scripts/scenario.sh Secrets/vault-expiry
	@AUTH=approle Scripts/scenario.sh Secrets/vault-expiry

# Passes a marked secret to every flag and setting that names a file; `make test` takes a sample.
# CASES=exhaustive tries each flag at every command, and every shape of secret.
file-flags: setup build
	@CASES=$(or $(CASES),all) Scripts/scenario.sh Secrets/file-flags

# The chart's life cycle under a real control plane. FORMER=PROGRAM is the released binary to upgrade from.
kubernetes: setup build
	@Scripts/control-plane.sh
	@FROM=$(FROM) FORMER='$(abspath $(FORMER))' Scripts/scenario.sh Install/control-plane

# Injects failures, and prints how long `status`, `check`, the console and Prometheus take to report each.
failures: setup build
	@Tests/Monitoring/failures.py .build/debug/configsync

# 32 readers of the Swift library under the thread sanitizer, while the leader is killed every five seconds.
readers: setup release
	swift build --sanitize thread --scratch-path .build-threads --product reload-bench
	@Tests/Benchmarks/reload.py --kill-leaders 60 --clients-program .build-threads/debug/reload-bench

# The Swift library as another package gets it, and its documentation.
library:
	@Scripts/library.sh

# Fails if the library's public API has a breaking change since the last release.
api:
	@Scripts/setup.sh --build
	Scripts/with-precompiled.sh swift build --target ConfigSyncProvider
	@Scripts/api.py

# SEEDS=2000 FIRST=1 WITH=wipes: simulated clusters under faults; a failing seed says how to replay it.
SEEDS ?= 200
FIRST ?= 1
simulate: setup
	$(RELEASE) --product simulate
	.build/release/simulate --first $(FIRST) --seeds $(SEEDS) --with "$(WITH)"

# Every state of a small cluster, within bounds; see Documentation/internals/testing.md.
search: setup
	$(RELEASE) --product simulate
	.build/release/simulate search --terms 2 --proposals 1 --crashes 1 --messages 1 --disks immediate
	.build/release/simulate search --terms 2 --proposals 1 --crashes 0 --changes 1 --messages 1 --disks immediate
	.build/release/simulate search --terms 3 --proposals 2 --crashes 1 --changes 1 --messages 2 --disks slow --states 2000000

# The lines of Raft and RaftLog that their tests run; fails below 95 %.
coverage: setup
	@Scripts/coverage.py

# Each decoder of bytes from outside for ten minutes, two at a time: `make fuzz SECONDS_EACH=60`.
fuzz: setup
	@SECONDS_EACH=$(or $(SECONDS_EACH),600) Scripts/fuzz.sh

# Plants known bugs one at a time: the simulator must find each.
mutants: setup
	@Scripts/mutants.py

format:
	@swift format -i --configuration .swift-format $(SWIFT_FILES)
	@.build-check/bin/ruff format --config Scripts/pyproject.toml --quiet .
	@cd Sources/Console/Web && ../../../.build-check/bin/biome check --write --linter-enabled=false . >/dev/null

protos:
	Sources/Shared/protos/generate.sh
