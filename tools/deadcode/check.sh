#!/usr/bin/env bash
# Fails if a function is reached by no program: not by the product, a tool, an example or a benchmark.
# Tests do not count, because a test of such a function says nothing about the product.
# It cannot judge exported methods of types that are put into an interface: reflection may call them.
# Usage, from the repository's root: check.sh PATH_OF_DEADCODE
set -euo pipefail

# Patterns for the lines that deadcode prints.
exempt=(
	# The released API.
	'^client/'
	# Packages for tests.
	'^tests/' '^internal/testing/' '^server/servertest/' '^server/node/testmember/' '^fsm/laws/'
	# The disk in memory on which tests cut the power, and a log on it.
	'^internal/vfs/(mem|memfile|powercut|seeds)\.go:' '^server/logstore/memory\.go:'
	# Lists by which other packages' tests find what a generator, the alerts or the manual lack.
	'^fsm/format/.* Kinds$' '^server/metrics/.* Definitions$' '^workers/archiver/.* MetricNames$' '^internal/conditions/.* All$'
)

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# The benchmarks are a module of their own, so this workspace adds them.
export GOWORK=$scratch/go.work
"${GO:-go}" work init "$PWD" "$PWD/tests" "$PWD/examples/redis" "$PWD/tools/bench"

# Nearly all that deadcode allocates stays in use, so collecting garbage often only costs time.
GOGC=400 "$1" -tags faults -filter '^github.com/ballastdb/ballast' work >"$scratch/found"

if grep -vE -f <(printf '%s\n' "${exempt[@]}") "$scratch/found"; then
	echo "No program calls these functions. Delete them, and point their tests at what the product calls." >&2
	exit 1
fi
