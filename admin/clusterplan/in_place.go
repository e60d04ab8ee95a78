package clusterplan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	// RunScript runs all processes of a plan with InPlace.
	RunScript = "run.sh"

	defaultPort = 7400
	// maxPort leaves room for the ports above it.
	maxPort = 65400
)

// loopbackHosts are the default hosts of a plan with InPlace.
var loopbackHosts = []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"}

// port returns the number that a usual port has in this plan.
func (p Plan) port(usual string) string {
	number, _ := strconv.Atoi(usual) // it is a constant
	return strconv.Itoa(number - defaultPort + cmp.Or(p.Port, defaultPort))
}

// workersLog says where the workers of a host write their log.
func (p Plan) workersLog() string {
	if p.InPlace {
		return "workers.log in the hosts' folders"
	}
	return "journalctl -u ballast-workers"
}

func (o Options) checkInPlace() error {
	switch {
	case o.Port != 0 && !o.InPlace:
		return errors.New("only a plan with --in-place takes a port")
	case o.Port < 0 || o.Port > maxPort:
		return fmt.Errorf("port: want 1 to %d, found %d", maxPort, o.Port)
	}
	for _, name := range slices.Sorted(maps.Keys(o.Workers)) {
		if hosts := o.Workers[name].Hosts; o.InPlace && len(slices.DeleteFunc(slices.Clone(hosts), in(o.Hosts...))) > 0 {
			return fmt.Errorf("[%s]: with --in-place, workers run only on the members' hosts (%s): change or delete the key hosts",
				name, strings.Join(o.Hosts, ", "))
		}
	}
	return nil
}

func (w *writer) writeRunScript() error {
	var starts strings.Builder
	for _, f := range w.Folders {
		fmt.Fprintf(&starts, "start member %s\n", f.Name)
		if len(f.Workers) > 0 {
			fmt.Fprintf(&starts, "start workers %s\n", f.Name)
		}
	}
	return w.put(RunScript, fmt.Sprintf(runScript, quote(w.addresses(memberPort)), &starts), 0o755)
}

const runScript = `#!/bin/sh
# Runs all members and workers of this plan, until it is ended. Each host's folder has their logs.
set -eu
id_file="$(dirname "$0")/.run.pid"
other=$(cat "$id_file" 2>/dev/null || true)
if [ "$other" != $$ ] && ps -ww -o args= -p "$other" 2>/dev/null | grep -q 'run\.sh'; then
	echo "This plan is running already. To restart it, run kill $other, and wait until that process has ended." >&2
	exit 1
fi
echo $$ >"$id_file"
member() {
	exec ballastd run --config ballastd.toml --permit operator --peers %s 2>>ballastd.log
}
workers() {
	mkdir -p state
	cd workers
	set -a
	. ./env
	exec ballast workers run workers.toml --state ../state 2>>../workers.log
}
start() {
	(cd "$(dirname "$0")/$2" && $1) &
	if [ "$1" = member ]; then member_ids="$member_ids $!"; else worker_ids="$worker_ids $!"; fi
}
# The workers stop first, so that they can save their positions.
stop() {
	trap '' INT TERM HUP
	for ids in "$worker_ids" "$member_ids"; do
		[ -z "$ids" ] || { kill $ids 2>/dev/null || true; wait $ids || true; }
	done
	exit 0
}
member_ids= worker_ids=
trap stop INT TERM HUP
%swait
`
