package split

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/docblocks"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// runbook is an operator who follows the page. The page has the commands, and this file does what
// the page says in words.
type runbook struct {
	*shop
	dir string
	// sections has the commands under each heading. It lacks those that need SSH.
	sections map[string][]docblocks.Block
	ran      map[string]bool
	// inPlaceOf has the reader's values for the page's examples.
	inPlaceOf map[string]string
	copied    *side
	token     client.Token
}

func newRunbook(s *shop) *runbook {
	r := &runbook{shop: s, dir: s.t.TempDir(), sections: map[string][]docblocks.Block{}, ran: map[string]bool{}}
	r.inPlaceOf = map[string]string{
		"runuser -u ballast -- ": "",
		" -- allowance":          " --yes -- allowance", // each asks only in a terminal
		" -- account":            " --yes -- account",
	}
	page, err := os.ReadFile("../../docs/runbooks/split.md")
	must(s.t, err)
	for section := range strings.SplitSeq(string(page), "\n### ") {
		heading, text, _ := strings.Cut(section, "\n")
		if blocks := slices.DeleteFunc(docblocks.Of(text), func(b docblocks.Block) bool { return len(b.Places) == 0 }); len(blocks) > 0 {
			r.sections[heading] = blocks
		}
	}
	r.writePlan("plan", s.old)
	r.writePlan("plan-eu", s.old) // the twin has one cluster for both ledgers
	return r
}

// writePlan writes the file that leads an operator's commands to a cluster.
func (r *runbook) writePlan(name string, to *side) {
	folder := filepath.Join(r.dir, name, "operator")
	must(r.t, os.MkdirAll(folder, 0o700))
	exports := "export " + strings.Join(to.env(tlsauth.Operator, "anna"), "\nexport ") + "\n"
	must(r.t, os.WriteFile(filepath.Join(folder, "env"), []byte(exports), 0o600))
}

// run runs the commands under a heading, and returns their output.
func (r *runbook) run(heading string) (output string) {
	r.t.Helper()
	if r.sections[heading] == nil {
		r.t.Fatalf("the page has no commands under %q", heading)
	}
	r.ran[heading] = true
	for _, block := range r.sections[heading] {
		text := block.Text
		for example, value := range r.inPlaceOf {
			text = strings.ReplaceAll(text, example, value)
		}
		switch block.Places[0] {
		case "old-workers":
			r.old.startWorkers(text)
		case "new-workers":
			r.copied.startWorkers(text)
		default:
			output += r.shell(text)
		}
	}
	return output
}

func (r *runbook) shell(commands string) string {
	r.t.Helper()
	const slowMachine = `ballast() { command ballast --timeout 1m "$@"; }` + "\n"
	script := slowMachine + r.sections["1. Prepare"][0].Text + commands
	shell := exec.CommandContext(within(r.t), "bash", "-euo", "pipefail", "-c", script)
	shell.Dir, shell.Env = r.dir, []string{"PATH=" + r.programs + ":" + os.Getenv("PATH"), "HOME=" + r.dir}
	output, err := shell.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", commands, err, output)
	}
	return string(output)
}

func (r *runbook) checkAllRan() {
	for heading := range maps.Keys(r.sections) {
		if !r.ran[heading] {
			r.t.Errorf("nothing has run the commands under %q", heading)
		}
	}
}

// find returns what the pattern's group matches in a command's output.
func (r *runbook) find(pattern, output string) string {
	r.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(output)
	if found == nil {
		r.t.Fatalf("the output lacks %s:\n%s", pattern, output)
	}
	return found[len(found)-1]
}

// copyLedger does all steps from the pause until just before the switch.
func (r *runbook) copyLedger() {
	t := r.t
	r.routes["eu"].pause()
	eventually(t, "no top-up is open", func() bool {
		defer r.service.answer("eu-slow") // so the first list has a top-up
		return strings.Contains(r.run("2. Pause the tenant"), "There are none")
	})
	r.find(`eu +true +0\n$`, r.run("3. Put the ledger on standby"))
	r.checkFenced(r.old, "eu")
	r.old.stopSink()
	r.run("4. Back up")

	r.copied = r.newSide("new", blankCluster(t))
	r.writePlan("plan-eu", r.copied)
	r.inPlaceOf["/etc/ballast/ballastd.toml"] = filepath.Join(r.copied.cluster.Member(1).Dir, "ballastd.toml")
	r.inPlaceOf["81233"] = r.find(`It ends with entry (\d+)`, r.run("5. Restore"))
	must(t, r.copied.cluster.StartAll())
	must(t, r.copied.cluster.WaitVoters(within(t)))

	output := r.run("6. Prepare the copy")
	r.find(`The ledger has \d+ open top-up`, output) // that of us-slow, at least
	r.find(`all agree\n(?s:.*)\neu +USD +2 +true\nus +USD +2 +true\nThere are none`, output)
	r.token = client.Token(r.find(`(?m)^(\S+)\nKeep it now`, output))
	r.checkFenced(r.copied, "eu", "us")
}

func blankCluster(t *testing.T) *testcluster.Cluster {
	cluster, err := testcluster.New(t.Context(), testcluster.Options{Dir: t.TempDir(), TLS: true, Config: fewElections, Peers: true})
	must(t, err)
	t.Cleanup(func() { must(t, cluster.Close()) })
	must(t, os.Remove(cluster.PermitPath()))
	return cluster
}

func (r *runbook) goBack() {
	must(r.t, r.copied.cluster.StopAll(within(r.t)))
	r.run("Go back")
	r.old.startWorkers(sinkCommand)
	r.routes["eu"].resume(r.routes["eu"].client)
}

func (r *runbook) switchOver() {
	r.service.noteSwitch()
	r.run("7. Switch")
	r.sides = append(r.sides, r.copied)
	r.routes["eu"].resume(r.copied.connect(r.token))
}

// checkFenced expects that a cluster takes no money for these ledgers.
func (r *runbook) checkFenced(s *side, ledgers ...string) {
	r.t.Helper()
	for _, ledger := range ledgers {
		_, err := s.operator.Credit(within(r.t), ledger+"-slow", 1)
		if !errors.Is(err, client.ErrAccountFrozen) || !strings.Contains(err.Error(), "standby") {
			r.t.Fatalf("a credit in the %s cluster's ledger %s: %v", s.name, ledger, err)
		}
	}
}

// checkLeftovers expects that what was left behind takes no money, and has no plans and no names.
func (r *runbook) checkLeftovers() {
	for ledger, s := range map[string]*side{"eu": r.old, "us": r.copied} {
		r.checkFenced(s, ledger)
		subscriber := ledger + "-0"
		account, err := s.operator.Account(within(r.t), subscriber)
		must(r.t, err)
		plan, err := s.operator.GetAllowance(within(r.t), subscriber)
		must(r.t, err)
		if len(account.GetLabels()) > 0 || !plan.GetAllowance().GetOff() {
			r.t.Errorf("the %s cluster has left %v with %v", s.name, account, plan)
		}
	}
}

// journals returns the rows of both ledgers' journals for a month.
func (r *runbook) journals(month string) []string {
	r.inPlaceOf["2027-01"] = month
	output := r.run("9. Report each ledger from one cluster")
	if strings.Contains(output, "standby") {
		r.t.Errorf("a ledger is reported from the wrong side:\n%s", output)
	}
	return regexp.MustCompile(`(?m)^(eu|us)-.*$`).FindAllString(output, -1)
}
