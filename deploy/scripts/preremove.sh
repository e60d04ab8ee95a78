#!/bin/sh
# Stops the member where the package goes, not where it is upgraded (deb: "upgrade", rpm: "1").
set -e

case "${1:-}" in
remove | 0)
	if [ -d /run/systemd/system ]; then
		systemctl disable --now ballastd.service >/dev/null 2>&1 || true
		systemctl disable --now ballast-archive-verify.timer >/dev/null 2>&1 || true
		for worker in archive trial-restore webhook topup postgres kafka nats; do
			systemctl disable --now "ballast-$worker.service" >/dev/null 2>&1 || true
		done
	fi
	;;
esac
exit 0
