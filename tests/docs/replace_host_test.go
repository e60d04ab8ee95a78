package docs

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// replaceTwice follows "Add or replace a host". start stands for the installation of a folder.
const replaceTwice = `set -eu
trap 'kill $(jobs -p); wait' EXIT
soon() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }
plan() {
  ballast cluster plan --in-place --name bank --hosts ${N}1,$N$1,${N}3 --out .
  peers=${N}1:7411,$N$1:7411,${N}3:7411
  export BALLAST_ENDPOINTS=${peers//7411/7401}
}
start() {
  env -u BALLAST_ENDPOINTS -u BALLAST_CA -u BALLAST_CERT -u BALLAST_KEY \
    ballastd run --config bank-$1/ballastd.toml --permit operator --peers $peers 2>>bank-$1/log &
  pid[$1]=$!
  soon bash -c "exec 3<>/dev/tcp/$N$1/7421"
}
stop() { kill ${pid[$1]}; wait ${pid[$1]} || true; }
export BALLAST_CA=operator/ca.crt BALLAST_CERT=operator/operator.crt BALLAST_KEY=operator/operator.key
plan 2; start 1; start 2; start 3
ballast cluster form .
old=2
for new in 4 5; do
  stop $old
  plan $new; start $new
  ballast members replace bank-$old $N$new:7421
  for other in 1 3; do stop $other; start $other; ballast cluster form .; done
  old=$new
done
echo DOCTOR; ballast cluster doctor -o json || true
`

// A busy machine may make the doctor name slow members, but nothing may be left of the old hosts.
func TestTheDoctorIsContentAfterHostsWereReplaced(t *testing.T) {
	slow.Test(t)
	bin := testbuild.Programs(t, "ballast", "ballastd")
	env := []string{"PATH=" + bin + ":" + os.Getenv("PATH"), fmt.Sprintf("N=127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))}
	out := run(t, t.TempDir(), env, "bash", "-c", replaceTwice)
	t.Log(out)
	report := regexp.MustCompile(`(?s)DOCTOR.*"findings".*`).FindString(out)
	if left := regexp.MustCompile(`drift|configuration-|replacement-|bank-[24]|\.[24]:74`); report == "" || left.MatchString(report) {
		t.Errorf("the doctor finds %q", left.FindAllString(report, -1))
	}
}
