# shellcheck shell=bash
# Bash reads this file before a step that publishes. Each function replaces a program that uploads. It checks that the program
# is installed and that the files exist, and prints what would be published.

pretend() { # pretend PROGRAM ARGUMENT...
	local word
	type -P "$1" >/dev/null || { echo "$1 is not installed" >&2 && return 127; }
	echo "not run: $*"
	for word in "${@#oci-archive:}"; do
		[[ $word != dist/* ]] || stat --format='would publish %10s bytes: %n' "$word"
	done
}

gh() { pretend gh "$@"; }
helm() { pretend helm "$@"; }
skopeo() { pretend skopeo "$@"; }
