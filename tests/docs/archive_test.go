package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// shopScript begins a script. The alias gives each command time on a busy machine.
const shopScript = `set -eu
shopt -s expand_aliases
alias ballast='ballast --timeout 1m'
trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
ballast ledger create usd --asset USD --scale 2
for id in ann bob; do ballast account create $id --ledger usd; ballast credit $id 25; done
`

// runInShop runs commands in dir against ballast dev, where ann and bob have 25.00 each.
func runInShop(t *testing.T, dir, commands string) string {
	t.Helper()
	bin := testbuild.Programs(t, "ballast", "ballastd")
	dev := fixture.StartDev(t, filepath.Join(bin, "ballast"), nil, "--temp", "--port", "0", "--nodes", "1")
	env := []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "BALLAST_ENDPOINTS=" + dev.Endpoints}
	return run(t, dir, env, "bash", "-c", shopScript+commands)
}

// wantMatches checks that an output matches each pattern.
func wantMatches(t *testing.T, output string, patterns ...string) {
	t.Helper()
	if i := slices.IndexFunc(patterns, func(p string) bool { return !regexp.MustCompile(p).MatchString(output) }); i >= 0 {
		t.Errorf("the output does not match %q:\n%s", patterns[i], output)
	}
}

// laterChanges chooses a moment, and then changes production. Log time follows the machine's clock.
const laterChanges = `moment=$(date -u -d '1 second' '+%F %T')
until [[ $(date -u '+%F %T') > $moment ]]; do sleep 0.1; done
ballast debit ann 7
ballast account create cy --ledger usd
ballast credit cy 3
`

// TestRestoreDrill makes an archive with "Try it" of archive.md, and follows "Rehearse a restore"
// of copies.md with that archive. Only the source, the time and the ports differ from the page.
func TestRestoreDrill(t *testing.T) {
	t.Parallel()
	port, err := childproc.FreePorts(3)
	testcheck.Must(t, err)
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", port+i) }
	local := strings.NewReplacer("s3://backups/bank", "archive", "'2026-01-31 14:04:59'", `"$moment"`,
		"ballastd restore", "ballastd restore --member-address "+address(1),
		"ballastd run", "ballastd run --client-address "+address(0)+" --member-address "+address(1)+" --operator-address "+address(2))
	drill, dir := blocks(t, "copies.md"), t.TempDir()
	out := runInShop(t, dir, laterChanges+blocks(t, "archive.md")[0].Text+
		"production=$BALLAST_ENDPOINTS BALLAST_ENDPOINTS="+address(0)+"\n"+local.Replace(drill[0].Text)+
		"kill $!; wait $!; rm -r old\nBALLAST_ENDPOINTS=$production\n"+
		"set +e\n{\n"+drill[1].Text+"} > differences; echo \"reconcile exits with $?\"")
	read := func(name string) string {
		content, err := os.ReadFile(filepath.Join(dir, name))
		testcheck.Must(t, err)
		return string(content)
	}
	wantMatches(t, out, "sound", "reconcile exits with 5")
	wantMatches(t, read("old.csv"), `(?m)^ann,.*,25\.00,`, `(?m)^bob,.*,25\.00,`)
	wantMatches(t, read("differences"), `ann.*differs.*18\.00.*25\.00`, `cy.*missing_there`)
	if strings.Contains(read("differences"), "bob") {
		t.Error("reconcile names bob, whose balance has not changed")
	}
}

// TestRetentionCommands runs the blocks of retention.md, and the block that keeps the log while
// the archive's store is down.
func TestRetentionCommands(t *testing.T) {
	t.Parallel()
	var script strings.Builder
	for _, b := range blocks(t, "retention.md") {
		script.WriteString(b.Text)
	}
	_, storeDown, _ := strings.Cut(text(t, "docs/runbooks/archive-behind.md"), "If the store stays down")
	script.WriteString(block.FindStringSubmatch(storeDown)[1])
	out := runInShop(t, t.TempDir(), script.String()+"test -s 2026.backup\ntest -s bank.backup\nballast settings get")
	wantMatches(t, out, `journal_retention_time +800d`, `log_retention_time +12h`, `log_retention_bytes +20 ?GiB`)
}
