#!/usr/bin/env bash
# Copies this machine's time zone files. The programs prefer such files to Go's built-in copy, which may be a year old.
#   deploy/zones.sh DIR
# Environment: ZONE_FILES, where they are (/usr/share/zoneinfo).
set -euo pipefail
out=${1:?usage: deploy/zones.sh DIR}
from=${ZONE_FILES:-/usr/share/zoneinfo}
oldest=2026b

version=$(sed -n '1s/^# version //p' "$from/tzdata.zi" 2>/dev/null) || true
if [[ $version != 2* || $version < $oldest ]]; then
	echo "deploy/zones.sh: the time zones in $from are ${version:-missing}, and must be $oldest or newer:" \
		"upgrade the package tzdata, or set ZONE_FILES" >&2
	exit 2
fi
if [[ ! -e $from/Canada/Pacific ]]; then
	echo "deploy/zones.sh: $from lacks the older names of zones, such as Canada/Pacific: install the package tzdata-legacy, or set ZONE_FILES" >&2
	exit 2
fi
mkdir -p "$out"
tar -C "$from" --exclude=./posix --exclude=./right --exclude=./localtime -c . | tar -C "$out" --no-same-owner -x
