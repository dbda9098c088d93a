# The commands of the project; `make help` lists them. `make test` and `make demo` set up what they need themselves.
SHELL := /bin/bash
SWIFT_FILES = $(shell git ls-files -co --exclude-standard '*.swift' | grep -v '^Sources/Shared/EtcdProtos/')
# Swift's own libraries are linked in: the program runs where there is no Swift, and calls to them take no detour.
# With a section for each function, and with none kept for being public, the linker can drop those that nothing calls.
RELEASE_FLAGS = -c release --static-swift-stdlib -Xcc -ffunction-sections -Xcc -fdata-sections \
	$(shell Scripts/is-tested-swift.sh && printf -- '-Xswiftc -Xfrontend -Xswiftc %s ' -function-sections -internalize-at-link)
# Scripts/with-debug-settings.sh says why the hashing is fixed.
RELEASE = SWIFT_DETERMINISTIC_HASHING=1 swift build $(RELEASE_FLAGS)
DEBUG_BINARY = "$$(swift build --show-bin-path)/configsync"
DEBUG_BUILD = Scripts/with-debug-settings.sh swift build
SIMULATE = "$$(swift build -c release --show-bin-path)/simulate"
# Clang writes no index for editors, which takes a quarter of its time for BoringSSL. SwiftPM's own switch for that
# breaks the discovery of tests.
export CCC_OVERRIDE_OPTIONS := \#X-index-store-path
# Tests and demos must never connect to the current context of whoever runs them.
export CONFIGSYNC_CONTEXTS_FILE := /dev/null
ONLY ?=
ifneq ($(ONLY),)
export ONLY
endif
FILTER ?=
# Returns the targets that build what some scenarios need besides the binary.
example_for = $(if $(shell grep -sl '^\# needs:.* limits-example' Tests/CLITests/$(1:.sh=).sh),example) \
	$(if $(shell grep -sl '^\# needs:.* swift-probe' Tests/CLITests/$(1:.sh=).sh),build-tests)

.PHONY: $(shell grep -oE '^[a-z0-9-]+:' Makefile | tr -d :)
.DEFAULT_GOAL := build
# Targets run one at a time, because installing packages can replace headers that a running build reads.
.NOTPARALLEL:

##@ Everyday work

help: ## List the targets.
	@awk -F ':.*## ' '/^##@/ { print "\n" substr($$0, 5) } /^[a-z0-9-]+:.*## / { printf "  %-16s%s\n", $$1, $$2 }' Makefile

build: ## Build the debug binary.
	@Scripts/setup.sh --build
	$(DEBUG_BUILD) --product configsync

compile: ## Compile without linking or testing. ONLY=Raft compiles one module and its dependencies.
	@Scripts/setup.sh --build
	$(DEBUG_BUILD) --target $(or $(ONLY),configsync)

demo: ## Take changes from pull request to rollback on a local cluster. PROGRAM=BINARY skips the build.
	@$(if $(PROGRAM),,Scripts/quietly.sh $(MAKE) build WHOLE_MODULES=true)
	@Scripts/demo.sh "$$PROGRAM"

build-tests: ## Build the tests, and the programs that they start.
	@Scripts/setup.sh --test
	$(DEBUG_BUILD) $(if $(ONLY),--build-tests,--product configsyncPackageTests)

example: ## Build the Swift service in Examples/hummingbird.
	@Scripts/setup.sh --build
	$(DEBUG_BUILD) --product limits-example

ifeq ($(FILTER),)
test: $(if $(ONLY)$(filter false,$(LINT)),,check) build-tests ## Run the linters, unless LINT=false, and the quick tier. ONLY=Raft tests one module, and FILTER=NAME one test.
	Scripts/test.py quick
else
test: $(if $(wildcard Tests/CLITests/$(FILTER).sh),build $(call example_for,$(FILTER)),build-tests)
	Scripts/test.py --filter "$$FILTER"
endif

integration: setup build-tests ## Install the real neighbors and a browser, and run the integration tier. It takes ONLY, too.
	Scripts/test.py integration

scenarios: setup-slow build-tests example ## Run the slow tier. PROGRAM=BINARY tests that binary, and FORMER=BINARY is release FROM.
	$(if $(PROGRAM),TESTED_PROGRAM=$(abspath $(PROGRAM))) $(if $(FORMER),FORMER=$(abspath $(FORMER)) FROM=$(FROM)) Scripts/test.py slow

scenario: setup $(if $(PROGRAM),,build) $(call example_for,$(NAME)) ## Run scenarios in turn, with their output: NAME='Sink/*'. PROGRAM=BINARY skips the build.
	@cd Tests/CLITests && names=$$(awk 'FNR == 1 && /^#!/ { print FILENAME }' $(NAME:.sh=).sh) && [ -n "$$names" ] && for name in $$names; do \
		../../Scripts/scenario.sh "$$name" $(abspath $(PROGRAM)) && echo "$${name%.sh} passed" || exit; done

check: ## Run only the linters.
	@Scripts/setup.sh --test
	@Scripts/check.sh $(SWIFT_FILES)

format: ## Format the Swift, Python and JavaScript code.
	@swift format -i --configuration .swift-format $(SWIFT_FILES)
	@.build-check/bin/ruff format --config Scripts/pyproject.toml --quiet .
	@cd Sources/Console/Web && ../../../.build-check/bin/biome check --write --linter-enabled=false . >/dev/null
	@cd Clients/node && ../../.build-check/bin/biome check --write --linter-enabled=false . >/dev/null

docs: $(if $(PROGRAM),,build) ## Build the manual as a site with search in .build-docs/site. A broken link fails it. PROGRAM=BINARY skips the build.
	@Scripts/docs.sh $(if $(PROGRAM),$(abspath $(PROGRAM)),$(DEBUG_BINARY))

setup: ## Install every program that CI uses.
	@Scripts/setup.sh

setup-slow: setup ## Also install the programs of the slow tier.
	@Scripts/setup.sh --build maven libmaven-compiler-plugin-java libmaven-jar-plugin-java libmaven-resources-plugin-java junit5 \
		golang-github-alecthomas-jsonschema-dev node-sinclair-typebox node-ajv libswagger-core-java libjackson2-databind-java
	@Scripts/glewlwyd.sh >/dev/null

protos: ## Regenerate the code for Sources/Shared/protos. Needs protoc.
	Sources/Shared/protos/generate.sh

##@ Releases

release: ## Build the binaries and the wheel in dist/. OFFICIAL_RELEASE=1 requires current, listed components, and that the slow tier passes.
	@Scripts/setup.sh --build build-essential pkg-config python3-wheel
	@Packaging/release.sh --check
	$(RELEASE) --product configsync
	@Packaging/release.sh
ifneq ($(OFFICIAL_RELEASE),)
	$(MAKE) scenarios PROGRAM=dist/configsync-linux-$$(dpkg --print-architecture) || { rm -rf dist && false; }
endif

package: release ## Build the Debian package.
	@Scripts/setup.sh --build debhelper lintian
	@Packaging/package.sh

image: release ## Build the container image. Needs root.
	@Scripts/setup.sh --build buildah mmdebstrap
	@Packaging/image.sh

installs: setup package image ## Test the package, the image, the wheel and the static binary in new roots. Needs root.
	@Scripts/setup.sh --build iproute2 systemd-container busybox-static etcd-client
	@Packaging/artifacts.sh dist "$$(jq -r .metadata.component.version dist/*-static.cdx.json)" "$$(dpkg --print-architecture)"
	@Tests/Installs/static.sh
	@Tests/Installs/wheel.sh
	@Tests/Installs/debian.sh bookworm
	@Tests/Installs/debian.sh trixie
	@Tests/Installs/image.sh

production: setup build ## Run the production guides, from bootstrap to restore, on hosts that boot systemd. Needs root.
	@Scripts/setup.sh --build systemd-container dbus
	@Tests/Installs/production.sh $(DEBUG_BINARY)

debian: ## Build and test on another Debian release: RELEASE_NAME=trixie. Needs root.
	@Scripts/setup.sh --build
	@Scripts/debian.sh $(or $(RELEASE_NAME),trixie)

##@ Compatibility

api: ## Check the library's public API against the last release.
	@Scripts/setup.sh --build
	$(DEBUG_BUILD) --target ConfigSyncProvider
	@Scripts/api.py

library: ## Build the Swift library as a dependency, and its documentation.
	@Scripts/setup.sh --build
	@Scripts/library.sh

libraries: setup-slow $(if $(PROGRAM),,build) ## Package the libraries in Clients/, and install each in a new service.
	@Scripts/scenario.sh Libraries/packages $(abspath $(PROGRAM)) && echo "all libraries install"

FROM ?= 575fcd63
upgrade: setup release ## Upgrade three members from release FROM under writes. FORMER=BINARY saves building it.
	@Tests/Benchmarks/upgrade.py $(FROM) $(FORMER)

##@ Consensus and storage

SEEDS ?= 200
FIRST ?= 1
simulate: setup ## Run simulated clusters under faults: SEEDS=2000 FIRST=1 WITH=wipes.
	$(RELEASE) --product simulate
	$(SIMULATE) --first $(FIRST) --seeds $(SEEDS) --with "$(WITH)"

search: setup ## Visit every state of a small cluster, within bounds.
	$(RELEASE) --product simulate
	$(SIMULATE) search --terms 2 --proposals 1 --crashes 1 --messages 1 --disks immediate
	$(SIMULATE) search --terms 2 --proposals 1 --crashes 0 --changes 1 --messages 1 --disks immediate
	$(SIMULATE) search --terms 3 --proposals 2 --crashes 1 --changes 1 --messages 2 --disks slow --states 2000000

mutants: setup ## Plant known bugs one at a time. The simulator or a model test must find each.
	@Scripts/mutants.py
	@Scripts/mutants.py --models

fuzz: setup ## Fuzz each decoder for ten minutes, or for SECONDS_EACH.
	@SECONDS_EACH=$(or $(SECONDS_EACH),600) Scripts/fuzz.sh

coverage: setup ## Fail if the tests of Raft and RaftLog cover less than 95 % of their lines.
	@Scripts/coverage.py

##@ Long forms of integration tests

daemon-history: setup build-tests ## Kill and race reconcilers over 500 real commits.
	LONG_HISTORY=1 Scripts/test.py --filter DaemonProcessTests --stall-seconds inf

models: build-tests ## Run the seeded models with SEEDS seeds, or only one: NAME=FleetModelTests.
	MODEL_SEEDS=$(SEEDS) Scripts/test.py --stall-seconds inf \
		--filter '$(or $(NAME),SourceModelTests|KeyRollbackModelTests|PredictionModelTests|EnvironmentModelTests|WorkingTreeModelTests|FleetModelTests|SinkIncidentTests)'

chaos: setup build ## Run the whole product under kills, pauses, partitions and wiped disks. See FLAGS=--help.
	@Tests/Chaos/chaos.py $(DEBUG_BINARY) $(FLAGS)

readers: setup release ## Run 32 library clients under the thread sanitizer while leaders are killed.
	swift build --sanitize thread --scratch-path .build-threads --product reload-bench
	@Tests/Benchmarks/reload.py --kill-leaders 60 --clients-program "$$(swift build --scratch-path .build-threads --show-bin-path)/reload-bench"

failures: setup build ## Inject failures, and time how soon each is reported.
	@Tests/Monitoring/failures.py $(DEBUG_BINARY)

kubernetes: setup build ## Run the chart under a real control plane. FORMER=BINARY is the release to upgrade from.
	@FROM=$(FROM) FORMER='$(abspath $(FORMER))' Scripts/scenario.sh Install/control-plane
	@FORMER='$(abspath $(FORMER))' Scripts/scenario.sh Install/chart-secrets
	@FROM=$(FROM) FORMER='$(abspath $(FORMER))' Scripts/scenario.sh Install/production-preset
	@Scripts/scenario.sh Install/chart-recovery
	@CONTROL_PLANE=1 Scripts/manual.py $(DEBUG_BINARY) Documentation/operate/kubernetes.md
	@CONTROL_PLANE=1 Scripts/manual.py $(DEBUG_BINARY) Documentation/services/configmaps.md

certificates: setup build ## Compare the verdicts of etcd and configsync on generated certificates.
	@.build-etcd/clients/secrets/bin/python -B Tests/Certificates/differential.py $(DEBUG_BINARY) "$$(Scripts/newest-etcd.sh)" $(SETUPS)

##@ Benchmarks

bench: setup release ## Print the speed targets, or run another script of Tests/Benchmarks: NAME=fleet. See FLAGS=--help.
	@Scripts/setup-bench.sh
	$(if $(filter compile reload,$(NAME)),$(RELEASE) --product $(NAME)-bench)
	@$(if $(filter soak,$(NAME)),ulimit -n 256 &&) $(if $(filter console,$(NAME)),.build-etcd/clients/browser/bin/python) \
		Tests/Benchmarks/$(or $(NAME),targets).py $(if $(FORMER),--former $(FORMER)) $(FLAGS)
