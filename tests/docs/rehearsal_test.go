package docs

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// TestRehearsal runs the page as it stands, but on another loopback network, and with the answer
// yes. Once the cluster is formed, it also runs all commands of the next start page, security.md.
func TestRehearsal(t *testing.T) {
	long.Test(t)
	network := fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250))
	local := strings.NewReplacer("--in-place", fmt.Sprintf("--in-place --hosts %s1,%[1]s2,%[1]s3", network),
		"restore plan\n", "restore plan --yes\necho UNFINISHED; ballast status || true\n", "--plan plan", "--plan plan --yes",
		"a.example:74", network+"1:84", "b.example:74", network+"2:84", "c.example:74", network+"3:84")
	script := "set -eu\ntrap 'kill $(jobs -p); wait' EXIT\n"
	for i, b := range blocks(t, "rehearsal.md") {
		script += local.Replace(b.Text)
		if i == 1 {
			script += "cp plan/operator/ca.crt .\n"
			for _, b := range blocks(t, "security.md") { // the service's variables stay out of the operator's shell
				script += "(\n" + strings.ReplaceAll(local.Replace(b.Text), "usd", "other") + ")\n"
			}
		}
	}
	script += "trap - EXIT\necho ENDED; tail -qn 3 plan/node-*/ballastd.log\n"
	env := []string{"PATH=" + testbuild.Programs(t, "ballast", "ballastd") + ":" + os.Getenv("PATH")}
	out := run(t, t.TempDir(), env, "bash", "-c", script)
	t.Log(out)
	rest := out
	for _, want := range []string{
		"3 of 3 voters answer", "archiver", "RenewToken", "UNFINISHED", "finish-restore", "25.00", "ENDED",
		"stopped in order", "stopped in order", "stopped in order",
	} {
		var ok bool
		if _, rest, ok = strings.Cut(rest, want); !ok {
			t.Fatalf("the output does not go on with %q", want)
		}
	}
}
