#!/usr/bin/env bash
# Runs a command in a root, with its own mounts and processes. Whatever it has started ends with it.
#   enter.sh ROOT COMMAND...
# Environment: RUN_AS, the user (root); SHM_OPTIONS, for mounting /dev/shm (Docker's); OFFLINE=1 takes the network away.
set -euo pipefail
if (($$ != 1)); then
	exec unshare --mount --pid --fork --kill-child ${OFFLINE:+--net} "$BASH" "$0" "$@"
fi
root=$1
shift

share() { # share FOLDER [WHERE]: shows a folder of this machine in the root
	mkdir -p "$1" "$root${2:-$1}"
	mount --rbind "$1" "$root${2:-$1}"
}

mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
share /sys
share /dev
mount -t tmpfs -o "${SHM_OPTIONS:-noexec,size=64m}" shm "$root/dev/shm"
share "$(go env GOROOT)" /usr/local/go
mount -o remount,bind,ro "$root/usr/local/go"
share "$(go env GOMODCACHE)" /var/cache/go/modules # these two are used only after actions/cache
share "$(go env GOCACHE)" /var/cache/go/build
[[ -z ${BALLAST_BANK_DATA:-} ]] || share "$BALLAST_BANK_DATA"
cp /etc/resolv.conf /etc/hosts "$root/etc/"

# After a plain chroot, the kernel would refuse the user namespace that buildah needs.
cd "$root"
pivot_root . .
hash -r
umount --lazy .
cd /
# Without exec, this shell remains process 1, and reaps orphans as Docker's --init does.
PATH=/usr/sbin:/usr/bin:/sbin:/bin setpriv --reuid "${RUN_AS:-root}" --regid "${RUN_AS:-root}" --init-groups "$@"
exit
