package webhooks

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/manual"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// tryIt matches the receiver's name and code, the commands that start it and the sink, the command
// that causes an event, and what the receiver prints after the event's id.
var tryIt = regexp.MustCompile("(?s)## Try it\n.*?```js\n// (\\S+)\n(.*?)```.*?```sh\n(.*?)```" +
	".*?`(ballast [^`]*)`.*?```\nevt_[0-9a-f]{32}( .*?\n)```")

// tryItScript surrounds the page's commands. A new sink starts after the newest entry, so the
// script waits for the sink before it causes the event.
const tryItScript = `set -eu
shopt -s expand_aliases
alias ballast='ballast --timeout 1m'
trap 'kill $(jobs -p); wait' EXIT
ballast ledger create usd --asset USD --scale 2
ballast account create alice --ledger usd
ballast credit alice 8.00
%s
until ballast sink list | grep mail.__urgent; do kill -0 $!; sleep 0.1; done
%s
wait -n
`

// TestTheReceiverOfTheManualPrintsAnEvent follows "Try it" of the guide, on another port.
func TestTheReceiverOfTheManualPrintsAnEvent(t *testing.T) {
	t.Parallel()
	modules := nodeModules(t)
	port, err := childproc.FreePorts(1)
	must(t, err)
	parts := tryIt.FindStringSubmatch(strings.ReplaceAll(manual.Read(t, "guides/webhooks.md"), "8000", fmt.Sprint(port)))
	if parts == nil {
		t.Fatalf("the guide does not match %s", tryIt)
	}
	file, code, start, cause, printed := parts[1], parts[2], parts[3], parts[4], parts[5]
	dir, bin := t.TempDir(), testbuild.Programs(t, "ballast", "ballastd")
	must(t, os.WriteFile(filepath.Join(dir, file), []byte(code), 0o600))
	must(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
	dev := fixture.StartDev(t, filepath.Join(bin, "ballast"), nil, "--temp", "--port", "0", "--nodes", "1")
	shell := fixture.Start(t, childproc.Spec{
		Path: "bash", Args: []string{"-c", fmt.Sprintf(tryItScript, start, cause)}, Dir: dir,
		Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "BALLAST_ENDPOINTS=" + dev.Endpoints},
	})
	defer shell.Stop(patience) // unlike a kill, this lets the shell stop its jobs
	line := regexp.MustCompile("(?m)^evt_[0-9a-f]{32} .*\n")
	(&bank{t: t}).until("the receiver prints an event", func() bool {
		select {
		case <-shell.Exited():
			t.Fatalf("a command has ended the script:\n%s", shell.Output())
		default:
		}
		return line.MatchString(shell.Output())
	})
	if got := line.FindString(shell.Output()); !strings.HasSuffix(got, printed) {
		t.Errorf("the receiver prints %q, but the guide shows an id and %q", got, printed)
	}
}
