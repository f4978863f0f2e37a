# Meridian. `make demo` shows two regions replicating; `make test` runs the main tests. `make help` lists the rest.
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
DRILL_WORKERS ?= 2

.PHONY: help setup build quick-build demo test test-all test-unit test-interop test-tsan test-compose chart-files test-chart test-kubernetes fuzz simulate replay mutants faults soak drills drill-procedures order package bench test-release test-install scorecard figures figures-cluster scale bench-quorum bench-overload bench-memory bench-failover bench-audit bench-link bench-relay bench-drain bench-writes bench-subscriptions bench-offload bench-backup bench-compaction bench-transactions bench-io-uring reference chart recording screenshot format lint protos clean

help: ## List the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  %-14s %s\n", $$1, $$2}'

setup: ## Install missing system packages (Debian, Ubuntu)
	@scripts/setup.sh

build: setup ## Build the release binary
	@scripts/build.sh

quick-build: setup ## Provide .build/bin/meridian: the release binary if it is current, otherwise a debug build
	@scripts/build.sh --quick

demo: quick-build ## Start two regions with a producer and a consumer in each, and show the live lag
	.build/bin/meridian mesh up $(TOPOLOGY) --demo

test: setup ## Run the Swift tests, a few seeds of each simulation and the main real-client tests, on the debug build
	@scripts/test.sh

test-all: setup ## Also run all process tests, many seeds, and the tests of the release build, the chart and Compose (over an hour)
	@MERIDIAN_TEST_ALL=1 scripts/test.sh

test-unit: setup ## Run only the Swift tests
	swift test

test-interop: setup ## Run only the tests that use real processes and pulsar-client
	@scripts/test.sh --interop-only

test-release: package ## Test the release build: per-message cost limits and the packages
	@scripts/setup.sh valgrind
	@scripts/test.sh --release-only

test-install: package ## Install the packages on bare Debian 12 and 13, and run them under systemd (as root)
	@scripts/test-install.sh

test-tsan: setup ## Run a selection of the interoperability tests, or the pytest files in TESTS, against servers built with ThreadSanitizer
	@scripts/test-tsan.sh $(TESTS)

test-compose: ## Bring up two regions with Docker Compose and verify replication with pulsar-client, or run the pytest files in TESTS
	@scripts/test-compose.sh $(TESTS)

chart-files: ## Copy the alert rules and dashboards into the Helm chart, which must work outside a checkout
	cp docker/observability/prometheus/alerts.yml docker/observability/grafana/dashboards/*.json charts/meridian/files

test-chart: ## Lint and render the Helm chart
	@scripts/test-kubernetes.sh chart

test-kubernetes: $(if $(MERIDIAN_BIN),,build) ## Run two regions on a real Kubernetes node through faults, an upgrade and a failover (as root)
	@scripts/test-kubernetes.sh node

fuzz: setup ## Run libFuzzer on each parser, or on those in TARGETS, for SECONDS_TO_FUZZ seconds
	Tools/fuzz/fuzz.py --seconds $(SECONDS_TO_FUZZ) $(TARGETS)

simulate: setup ## Simulate SEEDS bookies, ledger clusters and meshes under faults from seed MERIDIAN_SEED on, or with MINUTES=N, new random seeds of every simulation
	@scripts/simulate.sh $(if $(filter command line,$(origin MINUTES)),--minutes '$(MINUTES)',--seeds $(SEEDS))

replay: setup ## Print the log of the simulated mesh of SEED
	@scripts/simulate.sh --replay $(SEED)

mutants: setup ## Check that the mesh simulation finds bugs injected into the real code (MUTANTS=--help lists the options)
	Tools/simulate/mutants.py $(MUTANTS)

faults: setup ## Kill, stop, fill and damage bookie processes under load for MINUTES minutes (MERIDIAN_SEED repeats a run)
	MERIDIAN_FAULT_SECONDS=$$((60 * $(MINUTES))) MERIDIAN_FAULT_VERBOSE=1 swift test --filter RealFaultTests

soak: build ## Run three regions of two brokers under faults and failovers for MINUTES minutes, then verify them (SOAK=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Tests/Soak/soak.py --minutes $(MINUTES) $(SOAK)

drills: build ## Run the drills of failover and backup; PULSAR_HOME adds the Java client, and MERIDIAN_FRAMEWORKS Go, Rust and Flink
	@scripts/venv.sh
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q -s Tests/Interop/test_failover_drills.py Tests/Interop/test_copy_audit_drills.py
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q -rP -n $(DRILL_WORKERS) --dist load Tests/Interop/test_auto_failover_{drills,sickness}.py
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q Tests/Interop/test_transactions_drills.py Tests/Interop/test_spark_calls.py Tests/Interop/test_message_id_clients.py
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q -s -rs Tests/Interop/test_backup*.py
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q -s Tests/Interop/test_key_rotation.py
	@scripts/setup.sh haproxy
	@MERIDIAN_DRILLS=full $(MEASURE) -m pytest -q -s -rs Tests/Interop/test_client_libraries.py Tests/Soak/test_flink.py
	@$(MEASURE) -m pytest -q Tests/Soak/test_lost_parts.py
	@scripts/setup.sh strace
	@docker/fetch-etcd.sh .build/etcd-3.5
	@MERIDIAN_TEST_ETCD=.build/etcd-3.5 $(MEASURE) -m pytest -q -rP Tests/Interop/test_members.py
	@MERIDIAN_BIN=$(MERIDIAN) scripts/test-compose.sh -s Tests/Compose/drill_*.py
	@scripts/test-kubernetes.sh drills

drill-procedures: build ## Perform the manual's procedures in a random order on two Compose sites; part of drills
	@MERIDIAN_BIN=$(MERIDIAN) scripts/test-compose.sh -s Tests/Compose/drill_procedures.py

order: build ## Same as build; kept for scripts that call it

package: build ## Make a tarball, a .deb, symbols and checksums in .build/package
	@Tools/package/package.sh

bench: build ## Count allocations, retains, copies, system calls and instructions per message; COUNTS=--message-ids compares local and shared IDs
	@scripts/setup.sh valgrind
	@Benchmarks/counts.py $(MERIDIAN) $(COUNTS)
	@Benchmarks/fixed_costs.py $(MERIDIAN)
	@scripts/setup.sh strace
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/syncs.py $(MERIDIAN)

scorecard: build ## Measure the in-memory figures of docs/performance.md (seven minutes, on a quiet machine)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/scorecard.py

figures: build ## Measure regions and bookies on the disk of DIRECTORY (five minutes, on a quiet machine)
	@Benchmarks/figures.sh $(DIRECTORY)

figures-cluster: build ## Measure a multi-process region (ten minutes)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/cluster.py

scale: build ## Measure a million topics, 150,000 connections, a takeover and delayed messages (hours; SCALE=--help lists the options)
	@scripts/setup.sh strace valgrind
	@scripts/venv.sh
	@swift build --product Simulator
	@$(MEASURE) Benchmarks/scale.py $(SCALE)

bench-quorum: build ## Measure receipt latency and throughput with a replication quorum at a 75 ms round trip
	@MERIDIAN_BIN=$${MERIDIAN_BIN:-$(MERIDIAN)} Benchmarks/quorum.py

bench-overload: build ## Measure CPU and memory with TLS and authentication, up to a flood with 1,000 stalled consumers
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/overload.py

bench-memory: build ## Measure peak memory and another tenant's delay beside slow clients with 4 MB messages (MEMORY=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/memory.py $(MEMORY)

bench-failover: build ## Measure how long Java and Python clients pause in an automatic failover (FAILOVER=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/auto_failover.py $(FAILOVER)

bench-audit: build ## Measure the CPU, metadata reads and memory of the audit of copies (AUDIT=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/audit.py $(AUDIT)

bench-link: build ## Measure link compression, drain times and the replicated message rate (LINK=--help lists the options)
	@MERIDIAN_BIN=$(MERIDIAN) Benchmarks/link.py $(LINK)

bench-drain: build ## Measure a live topic's lag and publish latency while a backlog drains (DRAIN=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/drain.py $(DRAIN)

bench-writes: build ## Count the bytes written per byte of a replica, and measure cold reads of interleaved topics (WRITES=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/writes.py $(WRITES)

bench-relay: build ## Measure the latency and instructions of a relay hop, and the time to reroute (RELAY=--help lists the options)
	@scripts/setup.sh valgrind
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/relay.py $(RELAY)

bench-subscriptions: build ## Measure the staleness, traffic and memory of a replicated subscription with a million holes
	@scripts/setup.sh iproute2
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/subscriptions.py

bench-offload: build ## Measure cold reads from tiered storage, and publish latency during an offload (about two minutes)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/offload.py

bench-backup: build ## Measure the recency of a backup, and the speed and memory of a restore (about five minutes; options in BACKUP)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/backup.py $(BACKUP)

bench-compaction: build ## Measure the time and peak memory of compacting a topic with ten million keys, or with KEYS
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/compaction.py $(if $(KEYS),--keys $(KEYS))

bench-transactions: build ## Compare transactions with those of the Apache Pulsar in PULSAR_HOME (three minutes; TRANSACTIONS=--help lists the options)
	@scripts/venv.sh
	@$(MEASURE) Benchmarks/transactions.py --directory $(DIRECTORY) $(TRANSACTIONS)

bench-io-uring: ## Measure COUNT synced writes of SIZE bytes in DIRECTORY, with and without io_uring (needs liburing-dev and a C compiler)
	@mkdir -p .build && $(CC) -O2 -Wall -Wextra -o .build/io-uring Benchmarks/io_uring.c -luring && .build/io-uring $(DIRECTORY) $(SIZE) $(COUNT)

reference: setup ## Regenerate docs/reference from the tables in the code
	swift build --product meridian
	Tools/reference/generate.py .build/debug/meridian

chart: ## Redraw docs/images/round-trip.svg from the table in docs/performance.md
	Tools/images/chart.py

recording: build ## Record docs/images/lag.svg from a local mesh (one minute)
	Tools/images/record_lag.py $(MERIDIAN) docs/images/lag.svg

screenshot: build ## Take docs/images/console.png from a local mesh (three minutes; needs chromium)
	@scripts/venv.sh
	@$(MEASURE) Tools/images/screenshot_console.py $(MERIDIAN) docs/images/console.png

format: ## Format the Swift sources in place
	swift format --in-place --parallel --recursive Package.swift Sources Tests

lint: ## Check formatting, Python types and the coding rules
	@scripts/lint.sh

protos: ## Generate Swift from the .proto files
	@scripts/protos.sh

clean: ## Remove all build output
	rm -rf .build
