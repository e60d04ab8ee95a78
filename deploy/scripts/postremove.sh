#!/bin/sh
# Balances are never removed with the package, not even by a purge: who means it types it.
set -e

units=/etc/systemd/system

drop_kept_units() { # the copies that preinstall.sh has made
	grep -ls '^# Kept from Ballast' $units/ballast-* | xargs -r rm -f
}

# 0.14.0 cannot run ballast-workers, so its own units take over again. Their settings stay on the host until the raise.
go_back() {
	start=
	! systemctl is-active --quiet ballast-workers || start=--now
	[ ! -L $units/multi-user.target.wants/ballast-workers.service ] || enabled=yes
	systemctl stop ballast-workers
	for folder in /etc/ballast-workers/*/; do
		section=$(basename "$folder")
		if [ -e "/var/lib/ballast-workers/$section.stopped" ] || [ -z "$start${enabled:-}" ]; then
			echo "ballast: $section stays stopped; to start it: systemctl enable --now ballast-$section"
		elif [ ! -e "/etc/ballast/$section.env" ] || ! systemctl enable $start "ballast-$section"; then
			echo "ballast: $section does not run on this host until you apply the plan with 0.14.0"
		fi
	done
	rm -rf /etc/ballast-workers /var/lib/ballast-workers $units/multi-user.target.wants/ballast-workers.service
	rm -f $units/ballast-workers.service.d/10-plan.conf
	echo "ballast: the workers have their settings from before the upgrade; if the plan has changed since, apply it with 0.14.0"
}

has_old_package() { [ -e /lib/systemd/system/ballast-topup.service ]; }

case "${1:-}" in
remove | purge | 0) drop_kept_units ;;
*) ! has_old_package || drop_kept_units ;;
esac
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload >/dev/null 2>&1 || true
	# A host with its own certificate is past the raise, and cannot go back.
	if has_old_package && [ -e /etc/ballast-workers/workers.toml ] && [ ! -e /etc/ballast-workers/worker.crt ]; then
		go_back || true
		systemctl daemon-reload >/dev/null 2>&1 || true
	fi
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
