package docs

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// withoutSSH lets the page's commands run on this machine. Its apply does by hand what the tests of
// admin/clusterapply expect of the real command, and runs the archiver that workers.toml would add.
const withoutSSH = `set -eu
trap 'kill $(jobs -p); wait' EXIT
soon() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
start() {
  env -u BALLAST_ENDPOINTS -u BALLAST_CA -u BALLAST_CERT -u BALLAST_KEY \
    ballastd run --config plan/node-$1/ballastd.toml --permit operator --peers ${BALLAST_ENDPOINTS//7401/7411} 2>>node-$1.log &
  pid[$1]=$!
  soon bash -c "exec 3<>/dev/tcp/$N$1/7421"
}
archives() { ballast status | grep '^archiver .* active'; }
apply() {
  . plan/operator/env
  if [ ! -e archive ]; then
    start 1; ballast cluster form plan
    ballast ledger create usd --asset USD --scale 2; ballast account create ann --ledger usd; ballast credit ann 5
    mkdir archive; ballast certs issue --ca-dir plan/authority --out . --client archive --role archiver
    ballast archive run archive --cert archive.crt --key archive.key 2>archive.log &
    soon archives
    ballast cluster doctor
  else
    for new in 2 3; do start $new; ballast members add $N$new:7421; done
    ballast cluster form plan
  fi
}
`

func TestOneHostBecomesThree(t *testing.T) {
	slow.Test(t)
	network := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))
	local := strings.NewReplacer("a.example", network+"1", "b.example", network+"2", "c.example", network+"3",
		"--workers workers.toml", "--in-place", "ballast cluster apply plan --package ballast_*.deb", "apply")
	script := withoutSSH
	for _, b := range blocks(t, "one-host.md") {
		script += local.Replace(b.Text)
	}
	script += "ballast status; kill -9 ${pid[1]}; ballast --timeout 60s debit ann 2; ballast account get ann\n" +
		"kill $(jobs -p) || true; wait; trap - EXIT\n"
	env := []string{"PATH=" + testbuild.Programs(t, "ballast", "ballastd") + ":" + os.Getenv("PATH"), "N=" + network}
	out := run(t, t.TempDir(), env, "bash", "-c", script)
	t.Log(out)
	for _, want := range []string{"A lost disk would cost the last", "3 of 3 voters answer", "3.00"} {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("the output does not say %q", want)
		}
	}
}
