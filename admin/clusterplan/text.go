package clusterplan

const authorityReadme = `# The authority

ca.key makes certificates of every role, for members and operators: keep this folder off all hosts of the cluster, offline and
backed up. Without it no certificate can be renewed when it ends.
`

const memberConfiguration = `# %s. Every key: docs/reference/configuration.md.
data_dir         = "%s"
client_address   = "%s"
member_address   = "%s"
operator_address = "%s"
http_address     = "%s"
tls_ca           = "%s/ca.crt"
tls_certificate  = "%s/member.crt"
tls_key          = "%s/member.key"
`

const listenEverywhere = `# All interfaces, because /etc/hosts may map this host's own name to a loopback address.
listen_host      = "0.0.0.0"
`

const sharedConfiguration = `# The configuration that all members share. Every key: docs/reference/configuration.md.
# After a change, run ballast cluster apply. The plan's folder "files" becomes /etc/ballast/files on the hosts.
#withdrawn_certificates = "operator/anna"
#redis_address          = ":7441"
#http_tls_certificate   = "/etc/ballast/files/http.crt"
#http_tls_key           = "/etc/ballast/files/http.key"
`

const memberReadme = `# %s, on host %s

It belongs to cluster %s. Copy this folder to that host, and to no other. There, as root:

~~~sh
sh install.sh PACKAGE
~~~

The member then waits until the cluster is formed: see operator/README.md. You can repeat the command, or delete the copy.
`

const installScript = `#!/bin/sh
# Sets this host up: sh install.sh [PACKAGE] [-o json]. It installs the .deb or .rpm only if the
# host has none, so that a repeat never changes a member's version.
set -eu
package=${1:-}
packages=0
while [ $# -gt 0 ] && [ "${1#-}" = "$1" ]; do
	packages=$((packages + 1))
	shift
done
if [ ! -x /usr/bin/ballast ]; then
	case "$packages:$package" in
	1:*.deb) dpkg -i "$package" >&2 ;;
	1:*.rpm) rpm -i "$package" >&2 ;;
	*) echo "Ballast is not installed. Name one package, a .deb or an .rpm: sh $0 PACKAGE" >&2 && exit 2 ;;
	esac
fi
exec /usr/bin/ballast cluster install "$(dirname "$0")" "$@"
`

const operatorEndpoints = `export BALLAST_ENDPOINTS=%s
# bash and zsh know this file's folder. Other shells try the other paths.
`

const operatorFiles = `for ballast_dir in "$(dirname -- "${BASH_SOURCE:-$0}")" %s %s; do
	[ ! -e "$ballast_dir/operator.crt" ] || break
done
ballast_dir=$(CDPATH= cd -- "$ballast_dir" >/dev/null && pwd)
export BALLAST_CA="$ballast_dir/ca.crt"
export BALLAST_CERT="$ballast_dir/operator.crt"
export BALLAST_KEY="$ballast_dir/operator.key"
unset ballast_dir
`

const operatorReadme = `# Forming the cluster %s

When you have followed the README.md of every member, in this folder:

~~~sh
ballast cluster form ..
. ./env
ballast status
~~~

Whoever has operator.key may do anything with the cluster.
`

const memberReadmeInPlace = `# %s, at %s

It belongs to cluster %s. The plan's run.sh runs all members and workers. You can also run this member alone. In this folder:

~~~sh
ballastd run --config ballastd.toml --permit operator --peers %s 2> ballastd.log &
~~~

The member then waits until the cluster is formed: see operator/README.md. The same command restarts the member.
`
