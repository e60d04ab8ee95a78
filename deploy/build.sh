#!/usr/bin/env bash
# Builds ballast and ballastd as they are released: static, without paths, with their version and commit.
#   deploy/build.sh VERSION ARCH DIR        ARCH: amd64, arm64
# Environment: GO; TARGET_OS=darwin builds for macOS instead of Linux; PGO=off builds sooner, and slower programs.
set -euo pipefail
version=${1:?usage: deploy/build.sh VERSION ARCH DIR}
arch=${2:?usage: deploy/build.sh VERSION ARCH DIR}
out=$(realpath -m "${3:?usage: deploy/build.sh VERSION ARCH DIR}")
cd "$(dirname "$0")/.."

[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+([~+.-][0-9A-Za-z.+~-]+)?$ ]] || {
	echo "deploy/build.sh: expected a version such as 1.2.3, found $version" >&2
	exit 2
}
package=github.com/ballastdb/ballast/internal/version
GOWORK=off CGO_ENABLED=0 GOOS=${TARGET_OS:-linux} GOARCH=$arch "${GO:-go}" build -trimpath -pgo="${PGO:-cmd/ballastd/load.pgo}" \
	-ldflags "-s -w -X $package.number=$version -X $package.commit=$(deploy/commit.sh)" -o "$out/" ./cmd/ballast ./cmd/ballastd
