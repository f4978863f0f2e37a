# Meridian. `make demo` shows two regions replicating; `make test` runs every test. `make help` lists the rest.
SHELL := /bin/bash
.DEFAULT_GOAL := help
MERIDIAN := .build/release/meridian
MEASURE := MERIDIAN_BIN=$(MERIDIAN) PYTHONPATH=Tests/Interop .build/interop-venv/bin/python
TOPOLOGY ?= topologies/two-region.yaml
SECONDS_TO_FUZZ ?= 60
SEEDS ?= 10000
MINUTES ?= 10
DIRECTORY ?= .
SIZE ?= 131072
COUNT ?= 600

.PHONY: help setup build demo test test-unit test-interop test-compose fuzz simulate replay mutants faults order package bench test-release test-install scorecard figures figures-cluster bench-io-uring format lint protos clean

help: ## List the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  %-14s %s\n", $$1, $$2}'

setup: ## Install the system packages that are missing (Debian, Ubuntu)
	@scripts/setup.sh

build: setup ## Build the release binary
	@scripts/build.sh

demo: build ## Start two regions with a producer and a consumer in each, and show the live lag
	$(MERIDIAN) mesh up $(TOPOLOGY) --demo

test: setup ## Set up and run every test
	@scripts/test.sh

test-unit: setup ## Run the Swift tests alone
	swift test

test-interop: setup ## Run the tests with the real pulsar-client alone
	@scripts/test.sh --interop-only

test-release: package ## Test the release build: what a message may cost, and the packages
	@scripts/setup.sh valgrind
	@scripts/test.sh --release-only

test-install: package ## Install the packages on bare Debian 12 and 13, and run them under systemd (as root)
	@scripts/test-install.sh

test-compose: ## Bring up two regions with Docker Compose and verify replication with pulsar-client
	@scripts/test-compose.sh

fuzz: setup ## Run libFuzzer on each parser, or on those in TARGETS, for SECONDS_TO_FUZZ seconds
	Tools/fuzz/fuzz.py --seconds $(SECONDS_TO_FUZZ) $(TARGETS)

simulate: setup ## Simulate SEEDS bookies, ledger clusters and meshes under faults, from the seed MERIDIAN_SEED on
	MERIDIAN_SEEDS=$(SEEDS) swift test --filter 'SimulationTests.*/(storage|region)'
	Tools/simulate/simulate.py --seeds $(SEEDS)

replay: setup ## Print the log of the simulated mesh of SEED
	swift build --product Simulator
	Tools/simulate/simulate.py --replay $(SEED)

mutants: setup ## Show that the simulation of meshes finds deliberate mistakes in the real code
	Tools/simulate/mutants.py

faults: setup ## Kill, stop, fill and damage bookie processes under load for MINUTES minutes (MERIDIAN_SEED repeats a choice)
	MERIDIAN_FAULT_SECONDS=$$((60 * $(MINUTES))) MERIDIAN_FAULT_VERBOSE=1 swift test --filter RealFaultTests

order: build ## List anew the functions that a start runs, which the linker puts side by side
	@scripts/setup.sh valgrind
	@scripts/venv.sh
	@$(MEASURE) Tools/order/order.py
	@rm $(MERIDIAN) && scripts/build.sh

package: build ## Make a tarball, a .deb, symbols and checksums in .build/package
	@Tools/package/package.sh

bench: build ## Count allocations, retains, copies, system calls and instructions for a message
	@scripts/setup.sh valgrind
	@Benchmarks/counts.py $(MERIDIAN)

scorecard: build ## Measure the table of docs/performance.md (seven minutes, on a quiet machine)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/scorecard.py

figures: build ## Measure regions and bookies on the disk of DIRECTORY (five minutes, on a quiet machine)
	@Benchmarks/figures.sh $(DIRECTORY)

figures-cluster: build ## Measure a region of several processes (ten minutes)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/cluster.py

bench-io-uring: ## Measure COUNT synced writes of SIZE bytes in DIRECTORY, io_uring's among them (needs liburing-dev and a C compiler)
	@mkdir -p .build && $(CC) -O2 -Wall -Wextra -o .build/io-uring Benchmarks/io_uring.c -luring && .build/io-uring $(DIRECTORY) $(SIZE) $(COUNT)

format: ## Format the Swift sources in place
	swift format --in-place --parallel --recursive Package.swift Sources Tests

lint: ## Check the format of Swift and Python, and that nothing in Sources leaves our event loops
	@scripts/lint.sh

protos: ## Generate Swift from the .proto files
	@scripts/protos.sh

clean: ## Remove what was built
	rm -rf .build
