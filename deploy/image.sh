#!/usr/bin/env bash
# Builds the image with buildah, which needs no daemon.
#   deploy/image.sh VERSION ARCH...        ARCH: amd64, arm64
# It writes ballast_VERSION_image_ARCH.tar for `docker load` or `podman load`, and ballast_VERSION_image.oci.tar with all
# architectures for a registry.
# Environment: DIST, where they go (dist/); IMAGE, the name; CA_FILES, the public certificate authorities; that of build.sh and zones.sh.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "deploy/image.sh: $*" >&2 && exit 2; }
(($# >= 2)) || fail "usage: deploy/image.sh VERSION ARCH..."
command -v buildah >/dev/null || fail "buildah is not installed (package buildah)"
version=$1
shift
for arch; do [[ $arch == amd64 || $arch == arm64 ]] || fail "expected amd64 or arm64, found $arch"; done
image=${IMAGE:-ghcr.io/ballastdb/ballast}:$version
# Mozilla's list, for S3 and PostgreSQL. The machine's own bundle may also have private authorities.
ca_files=${CA_FILES:-/usr/share/ca-certificates/mozilla/*.crt}
compgen -G "$ca_files" >/dev/null || fail "there is no $ca_files: install the package ca-certificates, or set CA_FILES"
dist=$(realpath -m "${DIST:-dist}")
stage=$(mktemp -d)

buildah() { command buildah --root "$stage/storage" --runroot "$stage/run" --storage-driver vfs "$@"; }

clean_up() { # without root, the image's user is a subordinate id, whose files can be removed only in buildah's user namespace
	((EUID == 0)) || [[ ! -d $stage/storage ]] || buildah unshare rm -rf "$stage/storage"
	rm -rf "$stage"
}
trap clean_up EXIT

mkdir -p "$dist"
umask 022
root=$stage/context/root
mkdir -p "$root"/{etc/ballast,etc/ssl/certs,tmp,usr/share/doc/ballast,var/lib} "$stage"/context/{data,tls}
chmod 1777 "$root/tmp"
compgen -G "$ca_files" | LC_ALL=C sort | xargs -d '\n' awk 1 >"$root/etc/ssl/certs/ca-certificates.crt"
echo 'ballast:x:65532:65532:Ballast:/var/lib/ballast:/sbin/nologin' >"$root/etc/passwd"
echo 'ballast:x:65532:' >"$root/etc/group"
install -m 0644 LICENSE "$root/usr/share/doc/ballast/"
deploy/licenses.sh >"$root/usr/share/doc/ballast/THIRD-PARTY"
deploy/zones.sh "$root/usr/share/zoneinfo"

buildah manifest create all >/dev/null
for arch; do
	deploy/build.sh "$version" "$arch" "$root/usr/bin"
	buildah bud --quiet --isolation chroot --platform "linux/$arch" --timestamp "${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}" \
		--label "org.opencontainers.image.version=$version" --label "org.opencontainers.image.revision=$(deploy/commit.sh)" \
		--file deploy/Containerfile --tag "$image" "$stage/context" >/dev/null
	file=$dist/ballast_${version}_image_$arch.tar
	rm -f "$file"
	buildah push --quiet "$image" "docker-archive:$file:$image"
	echo "$file"
	# The list refers to an image by its name, so each architecture needs its own.
	buildah tag "$image" "localhost/ballast-$arch"
	buildah manifest add all "containers-storage:localhost/ballast-$arch" >/dev/null
done
buildah manifest push --quiet --all all "oci-archive:$dist/ballast_${version}_image.oci.tar:$image"
echo "$dist/ballast_${version}_image.oci.tar"
