#!/bin/sh
# Stops the member where the package goes, not where it is upgraded (deb: "upgrade", rpm: "1").
set -e

case "${1:-}" in
remove | 0)
	if [ -d /run/systemd/system ]; then
		systemctl disable --now ballastd.service >/dev/null 2>&1 || true
		systemctl disable --now ballast-archive.service ballast-archive-verify.timer >/dev/null 2>&1 || true
		systemctl disable --now ballast-trial-restore ballast-webhook ballast-topup ballast-postgres >/dev/null 2>&1 || true
		systemctl disable --now ballast-kafka ballast-nats >/dev/null 2>&1 || true
	fi
	;;
esac
exit 0
