# Two commands for everybody: `make run` and `make test`. `make help` lists the rest.

GO        ?= go
PYTHON    ?= python3
MVN       ?= mvn
BIN       := bin
TOOLBIN   := .cache/bin
FUZZTIME  ?= 20s
SEED      ?= 1
SEEDS     ?= 100
REPEAT    ?= 1
MINUTES   ?= 5

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { \
			line = sprintf("  %-18s%s\n", $$1, $$2); \
			if ($$1 ~ /^(build|run|demo|test|lint)$$/) common = common line; else other = other line \
		} \
		END { printf "Start here:\n%s\nOther targets:\n%s", common, other }' $(MAKEFILE_LIST)

# ---- build and run ----

# What ballastd does under load, for the compiler (make profile).
PROFILE   := cmd/ballastd/load.pgo

# Go reuses a compiled package only under the same flags, so the tests, the programs that they build and the linters all get these.
# They leave out what only a debugger reads. `make build BUILD_FLAGS=` keeps it.
BUILD_FLAGS    ?= -trimpath -gcflags=all=-dwarf=false -ldflags=-w
# The compiler and vet end soon, so they need to collect garbage only if they grow large. Their output is the same.
RARE_GC        := '-toolexec=env GOGC=off GOMEMLIMIT=1GiB'
SHARED_GOFLAGS := $(BUILD_FLAGS) $(RARE_GC) $(shell $(GO) env GOFLAGS)
test test-all test-slow test-portable test-bench guards power-cuts build-simulator nemesis compat test-lab reference: export GOFLAGS := $(SHARED_GOFLAGS)
# Only programs get the profile. Tests gain nothing from it, and would compile longer.
PGO            ?= $(CURDIR)/$(PROFILE)
build build-bench bench-sentinel demo demo-redis demo-recording: export GOFLAGS := '-pgo=$(PGO)' $(SHARED_GOFLAGS)

guards power-cuts test-slow compat-all: export BALLAST_SLOW := 1

.PHONY: build
build: ## Build bin/ballastd and bin/ballast
	$(GO) build -ldflags "$(if $(BUILD_FLAGS),-w) -X github.com/ballastdb/ballast/internal/version.commit=$$(deploy/commit.sh)" -o $(BIN)/ ./cmd/...

.PHONY: run
run: build ## Build, then run a three-node cluster on loopback (data in .ballast-dev)
	@exec $(BIN)/ballast dev $(ARGS)

.PHONY: demo
demo: build ## Watch callers pay while leaders are killed, and the books compared afterwards: 40 seconds
	@$(GO) run ./examples/demo $(ARGS)

.PHONY: demo-redis
demo-redis: build ## Kill the leaders of Redis and of Ballast while programs pay, and count what is lost or moved twice: a minute
	@$(GO) run ./examples/redis $(ARGS)

.PHONY: demo-recording
demo-recording: build ## Record the demo for the README
	@$(GO) run ./examples/demo --record docs/demo.svg

.PHONY: console-pictures
console-pictures: ## Make the documentation's pictures of the console anew; needs chromium, fonts-inter and Node 26
	npm ci --prefix tests/console
	$(GO) test -count=1 -run '^TestPictures$$' ./tests/console -args -pictures ../../docs/console

# Benchmarks are a module of their own, so that importers of the client and `go install .../cmd/...` do not get them.
.PHONY: build-bench
build-bench: build
	@cd tools/bench && $(GO) build -o ../../$(BIN)/ballastbench .

.PHONY: bench
bench: build-bench ## Measure throughput and latency beside raft alone, and what applying each kind of operation costs
	@$(BIN)/ballastbench compare lone callers256 bulk --accounts 10000 --beside raft $(ARGS)
	@$(BIN)/ballastbench kinds

.PHONY: bench-peers
bench-peers: build-bench ## Measure beside raft alone, Redis and PostgreSQL: make bench-peers CASE="lone callers256" ARGS="--duration 20s"
	@exec $(BIN)/ballastbench compare --beside raft,redis,postgres $(CASE) $(ARGS)

.PHONY: bench-tails
bench-tails: build-bench ## Measure the slowest calls under a steady load, beside Redis: make bench-tails ARGS="--rate half"
	@exec $(BIN)/ballastbench tails --beside redis $(ARGS)

.PHONY: bench-sentinel
bench-sentinel: build ## Time four Redis clients when a host is lost, and one busy connection, beside Redis with Sentinel
	PYTHON=$(PYTHON) $(GO) test ./tests/redis -exec 'unshare -rn' -v -run '^$$' -bench . -benchtime 1x -own-network -ballastd $(abspath $(BIN))/ballastd $(ARGS)

.PHONY: bench-failover
bench-failover: build-bench sdk/typescript/node_modules/.package-lock.json ## Time every kind of caller when a member is lost: make bench-failover ARGS="--etcd PATH"
	@npm run --silent --prefix sdk/typescript build
	@.ci/mvn --quiet -f sdk/java test-compile
	@exec unshare -rn $(BIN)/ballastbench failover --ballast $(BIN)/ballast --python $(PYTHON) $(ARGS)

.PHONY: bench-check
bench-check: ## Compare the working tree's speed with a commit, fail where it is worse: make bench-check BASE=main
	@$(GO) build -o $(TOOLBIN)/ ./tools/benchcheck && $(TOOLBIN)/benchcheck -base $(or $(BASE),main) $(ARGS)

.PHONY: profile
profile: build-bench ## Profile ballastd under load anew, for the compiler: 4 minutes, on a machine with nothing else to do
	@rm -rf .cache/profiles
	$(BIN)/ballastbench compare bulk callers256 unary256 lone reads unary-reads redis50 redis-float redis-pipe http \
		--rounds 1 --warmup 2s --duration 10s --profile --out .cache/profiles
	$(GO) tool pprof -proto -output $(PROFILE) $(BIN)/ballastd .cache/profiles/*.pprof

# ---- tests ----

.PHONY: test
test: ## The tests that need only Go, with a real cluster among them: 5 to 10 minutes; the last line is the summary
	@$(GO) build -o $(TOOLBIN)/ ./tools/runtests && $(TOOLBIN)/runtests $(ARGS)

.PHONY: test-all
test-all: ## Also the race detector, long cluster tests, other languages, databases and browsers; skips what is not installed
	@$(GO) build -o $(TOOLBIN)/ ./tools/runtests && $(TOOLBIN)/runtests -all $(ARGS)

.PHONY: test-slow
test-slow: ## All that test-all runs, and the tests of the slow tier
	@$(GO) build -o $(TOOLBIN)/ ./tools/runtests && $(TOOLBIN)/runtests -all $(ARGS)

.PHONY: test-portable
test-portable: ## Test storage and real clusters with the fallbacks that macOS uses
	$(GO) test -vet=off -skip 'AgainstModel$$|InBulk$$' -tags portable ./admin/devcluster ./fsm/journal ./internal/childproc \
		./internal/resources ./internal/vfs ./server/logstore ./snapshots $(ARGS)
	BALLAST_SLOW=1 $(GO) test -count=1 -vet=off -tags portable -run '^TestRealTransactionsWithTheLeaderKilledTwice$$' ./tests/import $(ARGS)

.PHONY: test-bench
test-bench: ## Tests of the benchmarks and of what Ballast is measured beside; skips what is not installed
	cd tools/bench && $(GO) test -count=1 -timeout 40m ./... $(ARGS)

.PHONY: guards
guards: ## Turn off each workaround for a fault of a library, and expect its test to fail
	@$(GO) build -o $(TOOLBIN)/ ./tools/runguards && $(TOOLBIN)/runguards $(ARGS)

# Packages with files that must outlive a power cut, and the tests of that.
DURABLE   := ./fsm ./fsm/journal ./internal/vfs ./server/audit ./server/logstore ./snapshots

.PHONY: power-cuts
power-cuts: ## Cut the power more than 10,000 times, while each kind of durable file is written
	@POWER_CUTS=$(or $(POWER_CUTS),3) $(GO) test -count=1 -timeout 30m -run 'Faults$$|^TestCrash' $(ARGS) $(DURABLE)

.PHONY: fuzz
fuzz: ## Run every fuzzer of the module for FUZZTIME (20s)
	@$(GO) build -o $(TOOLBIN)/ ./tools/runfuzz && $(TOOLBIN)/runfuzz -time $(FUZZTIME) $(ARGS)

# The overlay makes runs repeat exactly. It changes Go's runtime, so all packages are compiled again.
OVERLAY   ?= on

.PHONY: build-simulator
build-simulator:
	@mkdir -p .cache/sim
ifeq ($(OVERLAY),off)
	$(GO) test -c -vet=off -o .cache/sim/simulator ./tests/sim
else
	@$(GO) build -o $(TOOLBIN)/ ./tests/sim/overlay && $(TOOLBIN)/overlay .cache/sim/overlay
	$(GO) test -c -vet=off -overlay .cache/sim/overlay/overlay.json -o .cache/sim/simulator ./tests/sim
endif

.PHONY: simulate
simulate: build-simulator ## Play stories of faults on whole clusters in virtual time: make simulate SEED=1 SEEDS=1000 ARGS=-light
	.cache/sim/simulator -test.v $(if $(SCENE),-test.run "$(SCENE)" -test.skip,-test.run) '^TestStories$$' \
		-seed $(SEED) -seeds $(SEEDS) -repeat $(REPEAT) -timelines .cache/sim $(ARGS)

.PHONY: simulate-planted
simulate-planted: ## Plant each known bug and expect the simulator's stories to find it
	$(GO) run ./tests/linearizability/planted .cache/planted
	$(GO) run ./tests/sim/overlay .cache/planted/sim .cache/planted/overlay.json
	$(GO) test -count=1 -timeout 0 -v -vet=off -tags planted,unguarded -overlay .cache/planted/sim/overlay.json -run '^TestPlanted/$(BUG)' \
		./tests/sim -args -seed $(SEED) -repeat $(REPEAT) $(ARGS)

.PHONY: nemesis
nemesis: ## Check linearizability under faults: make nemesis SEED=7 MINUTES=10
	@mkdir -p .cache
	$(GO) test -count=1 -timeout 0 -v -tags nemesis -run '^TestNemesis$$' -artifacts -outputdir .cache ./tests/linearizability -args -seed $(SEED) -minutes $(MINUTES) $(ARGS)

.PHONY: nemesis-planted
nemesis-planted: ## Plant each known bug and expect the nemesis to catch it
	$(GO) run ./tests/linearizability/planted .cache/planted
	$(GO) test -count=1 -timeout 30m -v -vet=off -tags planted -overlay .cache/planted/overlay.json -run '^TestPlanted' \
		./tests/linearizability -args -overlay .cache/planted/overlay.json

.PHONY: compat compat-all
compat: $(TOOLBIN)/apidiff $(TOOLBIN)/buf ## Check what docs/compatibility.md promises: API, wire, commands, stored data, rolling upgrade
	$(GO) test -count=1 -timeout 2h -parallel 3 -tags compat ./tests/compat $(ARGS)

compat-all: compat ## The same, and the previous release's libraries, examples and recipes

.PHONY: test-lab
test-lab: $(TOOLBIN)/nfpm ## Three hosts with systemd, from the package (root): make test-lab RUN=TestUpgrade
	$(GO) test -count=1 -timeout 60m -v -tags lab $(if $(RUN),-run '$(RUN)') ./tests/lab $(ARGS) $(if $(LAB_ROUNDS),-rounds $(LAB_ROUNDS))

.PHONY: test-containers
test-containers: ## The chart on a real kubelet, and the Compose file under podman (root): make test-containers RUN=TestCompose
	$(GO) test -count=1 -timeout 60m -v -tags lab $(if $(RUN),-run '$(RUN)') ./tests/lab/containers $(ARGS)

.PHONY: rehearse
rehearse: ## Run GitHub's jobs for a tag in fresh Debian roots, and upload nothing (root): make rehearse JOBS="ci/lint publish"
	@$(GO) build -o $(TOOLBIN)/ ./tests/rehearsal && $(TOOLBIN)/rehearsal -tag v$(VERSION) $(JOBS)

# ---- checks ----

# The linter's cache holds absolute paths. If checkouts share it, findings come back from files that no longer exist.
lint fmt: export GOLANGCI_LINT_CACHE := $(CURDIR)/.cache/golangci-lint

.PHONY: lint
lint: lint-tools deadcode ## Linters (.golangci.yml says why each), and the check for dead code
	GOFLAGS="$(SHARED_GOFLAGS)" $(TOOLBIN)/golangci-lint run ./... ./tests/... ./examples/redis/...
	cd tools/bench && GOFLAGS="$(SHARED_GOFLAGS)" ../../$(TOOLBIN)/golangci-lint run ./...

.PHONY: lint-tools
lint-tools: $(TOOLBIN)/golangci-lint $(TOOLBIN)/deadcode

# Nothing of cross-check is run, so the compiler need not optimise it.
UNOPTIMISED := '-gcflags=all=-N -l -dwarf=false' $(RARE_GC)

.PHONY: cross-check
cross-check: ## Vet everything for macOS, and compile the Go client for Windows
	GOOS=darwin GOARCH=arm64 $(GO) vet $(UNOPTIMISED) work
	GOOS=windows GOARCH=amd64 $(GO) build $(UNOPTIMISED) ./client/...

.PHONY: deadcode
deadcode: $(TOOLBIN)/deadcode ## Fail for functions that no program calls, even if tests do
	@GO=$(GO) tools/deadcode/check.sh $(TOOLBIN)/deadcode

.PHONY: vulncheck
vulncheck: ## Fail if the code reaches a known vulnerability of Go or a library; needs the network
	$(GO) run golang.org/x/vuln/cmd/govulncheck@latest ./...

.PHONY: fmt
fmt: $(TOOLBIN)/golangci-lint ## Format as the linters want it
	$(TOOLBIN)/golangci-lint fmt ./... ./tests/... ./examples/redis/...
	cd tools/bench && ../../$(TOOLBIN)/golangci-lint fmt ./...

.PHONY: proto
proto: proto-tools ## Generate Go from proto/
	PATH=$(CURDIR)/$(TOOLBIN):$$PATH $(TOOLBIN)/buf generate

.PHONY: proto-image
proto-image: proto-tools ## Bless the wire as it is now; needs a CHANGELOG line
	$(TOOLBIN)/buf build --exclude-source-info -o proto/ballast.binpb

.PHONY: proto-check
proto-check: proto-tools ## Generated Go current, lint, nothing broken since the committed image
	@$(GO) build -o $(TOOLBIN)/ ./tools/protocheck && PATH=$(CURDIR)/$(TOOLBIN):$$PATH $(TOOLBIN)/protocheck

# ---- the libraries for Python, TypeScript and Java; make test-all runs their tests too ----

NODE_MODULES := sdk/typescript/node_modules/.package-lock.json

$(NODE_MODULES): sdk/typescript/package-lock.json
	npm ci --prefix sdk/typescript

AGENT_EXAMPLE := examples/agent-typescript
AGENT_MODULES := $(AGENT_EXAMPLE)/node_modules/.package-lock.json

$(AGENT_MODULES): $(AGENT_EXAMPLE)/package-lock.json
	npm ci --prefix $(AGENT_EXAMPLE)

.PHONY: sdk
sdk: $(NODE_MODULES) ## The Python wheel, the npm tarball and the jars in dist/; needs hatchling, build, npm and Maven
	$(PYTHON) -m build --no-isolation --wheel --outdir dist sdk/python
	cd sdk/typescript && npm pack --pack-destination ../../dist
	rm -rf sdk/java/target
	$(MVN) --quiet -f sdk/java -Dmaven.test.skip javadoc:jar source:jar-no-fork package # Javadoc fails if the jar exists
	cp sdk/java/target/ballastdb-*.jar dist/

.PHONY: sdk-types
sdk-types: ## Generate Python's and Java's types and methods from docs/openapi.json; TypeScript's build does that by itself
	$(PYTHON) sdk/python/generate.py
	$(PYTHON) sdk/java/generate.py

.PHONY: test-sdk
test-sdk: $(NODE_MODULES) $(AGENT_MODULES) ## Test the libraries on real clusters; skips a library whose tools are not installed
	@$(MAKE) --no-print-directory test-all ARGS='$(ARGS) ./tests/sdk'

.PHONY: lint-sdk
lint-sdk: $(NODE_MODULES) $(AGENT_MODULES) lint-java ## ruff and mypy, eslint and tsc, and the linters for Java
	$(PYTHON) -m ruff check sdk/python examples
	$(PYTHON) -m ruff format --check sdk/python examples
	cd sdk/python && $(PYTHON) -m mypy
	npm run --silent --prefix sdk/typescript lint
	npm run --silent --prefix sdk/typescript build # the example reads the library's declarations
	npm run --silent --prefix $(AGENT_EXAMPLE) check
	sdk/typescript/node_modules/.bin/eslint --config sdk/typescript/eslint.config.mjs $(AGENT_EXAMPLE)

JAVA_BY_HAND = $$(grep -rL --include='*.java' '^// Generated' sdk/java/src sdk/java/bench tests/sdk/testdata)
# A command that runs the linters, if they are not on PATH: micromamba run -p DIR
JAVA_LINT_IN ?=

.PHONY: lint-java
lint-java: ## google-java-format and checkstyle, and ruff and mypy for the generator
	$(JAVA_LINT_IN) google-java-format --dry-run --set-exit-if-changed $(JAVA_BY_HAND)
	$(JAVA_LINT_IN) checkstyle -c sdk/java/checkstyle.xml $(JAVA_BY_HAND)
	$(PYTHON) -m ruff check --config sdk/python/pyproject.toml sdk/java
	$(PYTHON) -m ruff format --config sdk/python/pyproject.toml --check sdk/java/generate.py
	$(PYTHON) -m mypy --strict --cache-dir .cache/mypy-java sdk/java/generate.py

# ---- the manual ----

tools/site/node_modules/.package-lock.json: tools/site/package-lock.json
	npm ci --prefix tools/site

# One test at a time, because several write the same page.
.PHONY: reference
reference: ## Rewrite the manual's generated tables from the code
	UPDATE_GOLDEN=1 $(GO) test -count=1 -p 1 -run '^TestReferenceOf' $$(git grep -l --untracked '^func TestReferenceOf' -- '*_test.go' | xargs dirname | sed 's|^|./|')

.PHONY: docs
docs: tools/site/node_modules/.package-lock.json ## The manual as a site with search, in dist/site; needs npm
	npm run --silent --prefix tools/site build
	@echo 'To read it: npm run --prefix tools/site preview'

.PHONY: lint-docs
lint-docs: tools/site/node_modules/.package-lock.json $(NODE_MODULES) ## eslint and tsc for the site's configuration, with the library's tools
	sdk/typescript/node_modules/.bin/tsc --project tools/site
	sdk/typescript/node_modules/.bin/eslint --config sdk/typescript/eslint.config.mjs tools/site/.vitepress/config.ts

# ---- packages ----

VERSION   ?= 0.15.0
ARCHES    ?= amd64

.PHONY: package
package: $(TOOLBIN)/nfpm ## Debian and Red Hat packages in dist/: make package VERSION=0.15.0 ARCHES="amd64 arm64"
	@GO=$(GO) deploy/package.sh $(VERSION) $(ARCHES)

.PHONY: release
release: $(TOOLBIN)/nfpm ## Packages, and archives for Linux and macOS, also for npm and pip, with their checksums; needs GNU tools
	@GO=$(GO) deploy/package.sh $(VERSION) amd64 arm64 --release

.PHONY: image
image: ## Container images in dist/, built by buildah without a daemon: make image ARCHES="amd64 arm64"
	@GO=$(GO) deploy/image.sh $(VERSION) $(ARCHES)

.PHONY: chart
chart: ## The Helm chart in dist/
	helm package deploy/chart --version $(VERSION) --app-version $(VERSION) --destination dist

# ---- build tools, each pinned in a module file of its own, out of what importers of the client see ----

.PHONY: proto-tools
proto-tools: $(TOOLBIN)/buf $(TOOLBIN)/protoc-gen-go $(TOOLBIN)/protoc-gen-go-grpc

$(TOOLBIN)/%: export GOWORK := off

$(TOOLBIN)/golangci-lint: tools/lint/go.mod
	$(GO) build -modfile=tools/lint/go.mod -o $@ github.com/golangci/golangci-lint/v2/cmd/golangci-lint

$(TOOLBIN)/deadcode: tools/deadcode/go.mod
	$(GO) build -modfile=tools/deadcode/go.mod -o $@ golang.org/x/tools/cmd/deadcode

$(TOOLBIN)/apidiff: tools/apidiff/go.mod
	$(GO) build -modfile=tools/apidiff/go.mod -o $@ golang.org/x/exp/cmd/apidiff

$(TOOLBIN)/buf: tools/buf/go.mod
	$(GO) build -modfile=tools/buf/go.mod -o $@ github.com/bufbuild/buf/cmd/buf

$(TOOLBIN)/protoc-gen-go: tools/versions/go.mod
	$(GO) build -modfile=tools/versions/go.mod -o $@ google.golang.org/protobuf/cmd/protoc-gen-go

$(TOOLBIN)/protoc-gen-go-grpc: tools/versions/go.mod
	$(GO) build -modfile=tools/versions/go.mod -o $@ google.golang.org/grpc/cmd/protoc-gen-go-grpc

$(TOOLBIN)/nfpm: tools/package/go.mod
	$(GO) build -modfile=tools/package/go.mod -o $@ github.com/goreleaser/nfpm/v2/cmd/nfpm

# With what a generated client imports, so that a test can build one.
$(TOOLBIN)/oapi-codegen: tools/openapi/go.mod
	$(GO) build -modfile=tools/openapi/go.mod -o $(TOOLBIN)/ github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen github.com/oapi-codegen/runtime
