#!/usr/bin/env bash
# Does what an action would do for our workflows, without GitHub. Its inputs are in INPUT_NAME.
#   actions.sh OWNER/NAME@VERSION
set -euo pipefail
here=$(dirname "$0")

case ${1%@*} in
actions/checkout)
	export HOME # like the action, trust the folder in a configuration that later steps do not see
	HOME=$(mktemp -d)
	git config --global safe.directory '*'
	depth=${INPUT_FETCH_DEPTH:-1}
	git clone --quiet --depth=$((depth > 0 ? depth : 1 << 30)) "file://$here/repository" .
	git log -1 --format='%h %s'
	;;
actions/cache) # Go's caches of the machine that rehearses
	printf 'GOMODCACHE=/var/cache/go/modules\nGOCACHE=/var/cache/go/build\n' >>"$GITHUB_ENV"
	;;
actions/upload-artifact) ;; # the rehearsal keeps each job's files anyway
actions/setup-go) # as in a first run, its cache is empty
	echo /usr/local/go/bin >>"$GITHUB_PATH"
	echo GOTOOLCHAIN=local >>"$GITHUB_ENV"
	;;
actions/setup-node)
	"$here/micromamba" create -y -q -r /opt/hostedtoolcache/conda -p /opt/hostedtoolcache/node -c conda-forge "nodejs=$INPUT_NODE_VERSION"
	echo /opt/hostedtoolcache/node/bin >>"$GITHUB_PATH"
	;;
mamba-org/setup-micromamba)
	install -D "$here/micromamba" "$HOME/micromamba-bin/micromamba"
	echo "$HOME/micromamba-bin" >>"$GITHUB_PATH"
	echo "MAMBA_ROOT_PREFIX=$HOME/micromamba" >>"$GITHUB_ENV"
	;;
*) echo "actions.sh: the action $1 is unknown. Add what it does to this script." >&2 && exit 2 ;;
esac
