#!/usr/bin/env bash
# Makes the folder ROOT with a Debian 12 that has only what an image has, and with a copy of this repository.
#   image.sh IMAGE CACHE ROOT
# An image is made once, and kept in CACHE until this script changes.
set -euo pipefail
image=$1 cache=$2 root=$3
scripts=$(dirname "$0")
if (($$ != 1)); then # if it is interrupted, its processes and debootstrap's mounts end with it
	exec unshare --mount --pid --fork --mount-proc --kill-child "$BASH" "$0" "$@"
fi

case $image in
golang:1.27-bookworm) # see the Dockerfiles of docker-library/golang and docker-library/buildpack-deps
	packages=(ca-certificates curl gnupg netbase sq wget git mercurial openssh-client subversion procps g++ gcc libc6-dev make pkg-config)
	;;
hosted) # a part of what actions/runner-images lists for Ubuntu 24.04
	packages=(ca-certificates curl git make gcc libc6-dev procps sudo tzdata buildah skopeo uidmap gh)
	;;
*) echo "image.sh: the image $image is unknown. List its packages in this script." >&2 && exit 2 ;;
esac
for tool in debootstrap micromamba; do
	command -v $tool >/dev/null || { echo "image.sh: $tool is not installed" >&2 && exit 2; }
done

inside() { "$scripts/enter.sh" "$root" env DEBIAN_FRONTEND=noninteractive "$@"; }

make_image() {
	debootstrap --variant=minbase bookworm "$root" >/dev/null
	local mirror
	read -r _ mirror _ <"$root/etc/apt/sources.list"
	printf 'deb %s main\n' "$mirror bookworm-updates" "$mirror-security bookworm-security" >>"$root/etc/apt/sources.list"
	# A mirror of the packages may need this machine's settings and certificate authorities.
	apt-config dump | grep '^Acquire::\(Check-\|https\?::Proxy\)' >"$root/etc/apt/apt.conf.d/mirror" || true
	cp -r /usr/local/share/ca-certificates "$root/usr/local/share/"
	install -m 0755 <(printf '#!/bin/sh\nexit 101\n') "$root/usr/sbin/policy-rc.d" # as in Docker, packages start no services
	echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/speed"
	install -D "$(command -v micromamba)" "$root/opt/rehearsal/micromamba"
	inside apt-get update -qq
	inside apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
	inside sh -c 'apt-get clean && rm -r /var/lib/apt/lists/*'
	if [[ $image == hosted ]]; then
		inside useradd --uid 1001 --home-dir /home/runner runner
		echo 'runner ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/runner"
		inside /opt/rehearsal/micromamba create -y -q -r /opt/conda -p /opt/helm -c conda-forge kubernetes-helm=3 >/dev/null
		ln -s /opt/helm/bin/helm "$root/usr/local/bin/"
	fi
}

umask 022
mkdir "$root"
kept=$cache/${image//[:\/]/-}-$(cksum <"$0" | cut -d ' ' -f 1).tar
if [[ -e $kept ]]; then
	tar -xf "$kept" --numeric-owner --xattrs -C "$root"
else
	make_image
	mkdir -p "$cache"
	tar -cf "$kept.new" --numeric-owner --xattrs -C "$root" .
	mv "$kept.new" "$kept"
fi

cp "$scripts"/{actions,uploads}.sh "$root/opt/rehearsal/"
git clone --quiet --bare --no-hardlinks . "$root/opt/rehearsal/repository"
# The runner's user owns these, also where the steps run as root.
cd "$root"
install -d -o 1001 -g 1001 home/runner{,/work{,/ballast}} github/home opt/hostedtoolcache run/user/1001 opt/rehearsal/step
install -o 1001 -g 1001 -m 0644 /dev/null opt/rehearsal/step/env
install -o 1001 -g 1001 -m 0644 /dev/null opt/rehearsal/step/path
