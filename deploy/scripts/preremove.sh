#!/bin/sh
# Stops the member and the workers where the package goes, not where it is upgraded (deb: "upgrade", rpm: "1").
set -e

case "${1:-}" in
remove | 0)
	if [ -d /run/systemd/system ]; then
		kept=$(cd /etc/systemd/system && grep -ls '^# Kept from Ballast' ballast-*) || true
		for unit in ballastd.service ballast-workers.service $kept; do
			systemctl disable --now "$unit" >/dev/null 2>&1 || true
		done
	fi
	;;
esac
exit 0
