#!/bin/sh
# This package lacks the units that 0.14.0 had for each worker. A host that uses one keeps a copy, so that its workers survive a crash
# or a boot until ballast cluster install has moved them to ballast-workers. Units that were set up by hand keep working too.
set -e

keep() { # keep UNIT
	from=/lib/systemd/system/$1 to=/etc/systemd/system/$1
	if [ -e "$from" ] && [ ! -e "$to" ] && [ ! -L "$to" ]; then
		{ echo "# Kept from Ballast 0.14.0 when its package was upgraded." && cat "$from"; } >"$to"
		chmod 0644 "$to"
	fi
}

for section in archive trial-restore webhook topup postgres kafka nats; do
	[ ! -e "/etc/ballast/$section.env" ] || keep "ballast-$section.service"
done
if [ -L /etc/systemd/system/timers.target.wants/ballast-archive-verify.timer ]; then
	keep ballast-archive-verify.service
	keep ballast-archive-verify.timer
fi
exit 0
