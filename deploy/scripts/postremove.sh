#!/bin/sh
# Balances are never removed with the package, not even by a purge: who means it types it.
set -e

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload >/dev/null 2>&1 || true
fi
case "${1:-}" in
remove | purge | 0)
	for dir in /var/lib/ballast /etc/ballast/tls /etc/ballast/files /etc/ballast-*; do
		if [ -d "$dir" ] && [ -n "$(ls -A "$dir" 2>/dev/null)" ]; then
			echo "ballast: $dir is kept; if this member is out of its cluster for good: rm -r $dir"
		fi
	done
	for file in /etc/ballast/*; do
		case $file in
		*/tls | */files | */ballastd.toml) ;;
		*/installed.json | */revision) echo "ballast: $file is kept for ballast cluster apply; if this host is out of its cluster for good: rm -r $file" ;;
		*) [ ! -e "$file" ] || echo "ballast: $file is kept, and may have secrets; if this host is out of its cluster for good: rm -r $file" ;;
		esac
	done
	;;
esac
exit 0
