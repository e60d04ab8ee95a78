#!/usr/bin/env bash
# Prints the licences and notices of Go and of every library in the programs. It fails if a library has none.
# Environment: GO.
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off CGO_ENABLED=0 LC_ALL=C
go=${GO:-go}
shopt -s nullglob nocaseglob

show() { printf '\n======== %s\n\n' "$1" && cat "$2"; }

echo "Ballast contains the software below. The source of each library is at https://pkg.go.dev/NAME@VERSION."
# Distributions move the file out of GOROOT. Go's own libraries have the same text.
show Go "$("$go" list -f '{{.Module.Dir}}' golang.org/x/sync/errgroup)/LICENSE"

declare -A shown
for platform in {linux,darwin}/{amd64,arm64}; do
	GOOS=${platform%/*} GOARCH=${platform#*/} "$go" list -deps \
		-f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}|{{.Dir}}|{{$.Dir}}{{end}}{{end}}' \
		./cmd/ballast ./cmd/ballastd
done | sort -u | while IFS='|' read -r module root dir; do
	found=false
	while [[ $dir == "$root"* ]]; do # a package may have a licence besides its module's
		for file in "$dir"/{licen[cs]e,unlicense,copying,notice,patents}*; do
			[[ -f $file && $file != *.go ]] || continue
			found=true
			[[ ${shown[$file]:-} ]] || show "$module${file#"$root"}" "$file"
			shown[$file]=yes
		done
		dir=${dir%/*}
	done
	$found || { echo "deploy/licenses.sh: $module has no licence file, so it cannot be shipped" >&2 && exit 1; }
done
