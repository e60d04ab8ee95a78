package e2e

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// previewedLines has every command that sends an operation, in an order in which all are accepted.
var previewedLines = []string{
	"ledger create eur --asset EUR --scale 2", "account create bob --ledger usd --label plan=pro",
	"account create key --parent bob --id key",
	"credit ann 100.00", "debit ann 3.00", "debit ann 1.00 --partial --id partial", "transfer ann bob 5.00",
	"hold create ann 9.00", "hold extend hold-create --for 1h", "hold capture hold-create 2.00", "refund hold-create 1.00",
	"hold create bob 1.00 --id other", "hold void other", "payout ann 1.00",
	"grant create ann 10.00 --price 8.00 --expires 30d", "grant extend grant-create --expires 60d", "grant revoke grant-create 5.00",
	"allowance set ann 20.00 --every month --price 15.00", "allowance set ann 50.00 --price 30.00 --prorate --id upgrade",
	"allowance set ann --off --id end", "account set ann --floor -5.00", "account cap ann 50.00/day", "account low ann 1.00",
	"account cap ann --extra 5.00/day --id extra", "account freeze bob", "account unfreeze bob", "account label bob plan=free",
	"topup policy bob --below 1.00 --charge 5.00", "account close key", "reverse 7 --ledger usd",
	"allowance set ann 50.00 --price 40.00 --replace --id again", "allowance set ann 600.00 --every year --price 400.00 --id year",
	"allowance set ann 600.00 --id same", "allowance set ann 5.00 --every week --name images --price 0 --id images",
	"allowance set ann --off --id end-2", "grant create ann 5.00 --free --expires 6m0s --id short",
	"grant create ann 5.00 --starts 2027-06-01T00:00:00Z --expires 7d --id later", "grant revoke later 2.00 --id part",
	"grant revoke later --id rest", "account cap ann 5.00/1m --id minute", "account cap ann 5.00/1m --id minute-2",
	"account freeze ann --id frozen", "topup policy ann --below 9000.00 --charge 5.00 --count 9/24h --id held-back",
	"chargeback credit-ann 5.00",
	"topup policy ann --charge 6.00 --id more", "topup policy ann --off --id off", "account unfreeze ann --id thawed",
	"account create dee --ledger usd --id dee", "topup policy dee --below 1.00 --charge 5.00 --expires 30d --id card",
	"topup settle TOP-UP succeeded", "grant revoke TOP-UP --id back", "apply GROUP", "freeze dee", "unfreeze dee",
	"each --prefix ann --id all --yes -- allowance set 6.00 --name images",
	"hold create ann 1.00 --id job", "charge ann 2.00 --hold job", "account create eve --ledger usd --id eve", "charge eve 1.00",
	"write-off eve 0.40", "account suspend eve --id suspended", "suspend dee",
	"ledger set eur --debt-limit 5.00", "ledger set eur --no-debt-limit --id lifted",
}

// previewMarks are all that may differ between a preview and the real answer.
var previewMarks = regexp.MustCompile(`(?m)^(This is a preview|The card of).*\n|would apply|applied|would change|changed|` +
	`reverse \w+|\d{4}-\S+Z$|^ *"(preview|sequence|issued_at)":.*\n|(?s:"top_ups": \[.*?\])|,$`)

// withoutMarks returns the words of an answer. It leaves out a table's columns for the operation's
// id and entry, and the one that is omitted to make room for them.
func withoutMarks(out string) (words []string) {
	lines := strings.Split(out, "\n")
	gap := regexp.MustCompile(`  +`)
	if at := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "RESULT") }); at >= 0 {
		header, cells := gap.Split(lines[at], -1), gap.Split(strings.TrimSpace(lines[at+1]), -1)
		lines[at], lines[at+1] = "", ""
		for i, name := range header {
			if !slices.Contains([]string{"OPERATION", "SEQUENCE", "CREDIT POSTED"}, name) {
				lines[at] += " " + name + " " + cells[i]
			}
		}
	}
	return strings.Fields(previewMarks.ReplaceAllString(strings.Join(lines, "\n"), ""))
}

// compareDryRuns previews each command and then runs it.
func (e *editor) compareDryRuns(output string) {
	places := []string{"GROUP", e.fileWith(`{"set_allowance": {"account": "ann", "name": "extra", "amount": 700, "every": "day"}}`)}
	for _, line := range previewedLines {
		if !strings.Contains(line, "--id") {
			line += " --id " + strings.ToLower(strings.Join(strings.Fields(line)[:2], "-"))
		}
		if strings.HasPrefix(line, "topup settle") {
			places = append(places, "TOP-UP", valueAt(e.request(http.MethodGet, "/accounts/dee/top-up-policy", ""), "open_top_up"))
		}
		line = strings.NewReplacer(places...).Replace(line)
		preview := e.exits(0, strings.Replace(line, "--id", "--dry-run -o "+output+" --id", 1))
		answer := e.exits(0, strings.Replace(line, "--id", "-o "+output+" --id", 1))
		if !strings.Contains(preview, map[string]string{"table": "would ", "json": `"preview": true`}[output]) {
			e.t.Errorf("%s: the preview is not marked:\n%s", line, preview)
		}
		if strings.HasPrefix(line, "each") { // a run shows its preview first, and does not repeat the notes
			preview, _, _ = strings.Cut(preview, "1 account: If the customer got less")
			_, answer, _ = strings.Cut(answer, "\n\n")
		}
		if !slices.Equal(withoutMarks(preview), withoutMarks(answer)) {
			e.t.Errorf("%s: the preview says\n%s\nbut the command says\n%s", line, preview, answer)
		}
	}
}

func TestADryRunHasTheTextOfTheRealCommand(t *testing.T) { startEditor(t).compareDryRuns("table") }

func TestADryRunAnswersLikeTheRealCommand(t *testing.T) {
	e := startEditor(t)
	history := func() string { return e.exits(0, "watch --after 0 --to-newest") }
	e.compareDryRuns("json")

	before := history()
	e.exits(0, "debit ann 3.00 --id debit-ann --dry-run", "applied before")
	e.exits(1, "debit ann 4.00 --id debit-ann --dry-run", "used before")
	e.exits(0, "chargeback grant-create 2.00 --dry-run", "Charged back: 2.00")
	e.exits(0, "allowance set ann --name images --every month --dry-run", "granted 6.00")
	if out := e.exits(1, "debit bob 500.00 --id big --dry-run", "insufficient funds"); strings.Contains(out, "--retry-refused") {
		t.Errorf("a preview does not use up its id:\n%s", out)
	}
	e.exits(1, "operation get big", "not known")
	e.exits(0, "debit bob 4.50 --dry-run", `The card of "bob" would be charged`, "top-up of 5.00")
	e.has(e.json("debit bob 4.50 --dry-run"), "top_ups.0.amount", "5.00")
	signUp := e.fileWith(`{"create_account": {"account": "cat", "ledger": "usd"}}`,
		`{"set_allowance": {"account": "cat", "amount": 2000, "every": "month", "price": 1500}}`,
		`{"debit": {"account": "bob", "amount": 450}}`)
	e.exits(0, "apply --dry-run "+signUp, "would apply", "Line 2: granted 20.00, charge 15.00", "card")
	e.exits(1, "apply --dry-run "+e.fileWith(`{"debit": {"account": "bob", "amount": 99999}}`), "line 1", "would take effect")
	if after := history(); after != before {
		t.Errorf("previews have written entries:\n%s", strings.TrimPrefix(after, before))
	}
	e.exits(0, "apply "+signUp, "Line 2: granted 20.00, charge 15.00")
}

// comparedElsewhere names the files that compare the other dry runs with their commands.
var comparedElsewhere = map[string][]string{
	"../import/dry_run_test.go": {"import", "import redis", "redis move switch", "redis move back", "redis move finish"},

	"../../cmd/ballast/ledger_standby_test.go": {"ledger standby"},
	"../postgres/money_test.go":                {"postgres move back"},
	"../archive/finish_test.go":                {"cluster finish-restore"},
}

// The golden help has every command, also the hidden ones.
func TestEveryDryRunIsComparedWithItsCommand(t *testing.T) {
	var elsewhere []string
	for file, commands := range comparedElsewhere {
		source, err := os.ReadFile(file)
		must(t, err)
		if strings.Contains(string(source), "//go:build") {
			t.Errorf("%s needs a build tag, so its comparisons do not count", file)
		}
		for _, command := range commands {
			if regexp.MustCompile(`compare\w+\("` + command + `[ "]`).Match(source) {
				elsewhere = append(elsewhere, command)
			}
		}
	}
	help, err := os.ReadFile("../../cmd/ballast/testdata/help.txt")
	must(t, err)
	hasFlag, found := regexp.MustCompile(`(?s)\n(Flags:|More flags).*--dry-run`), 0
	for page := range strings.SplitSeq(string(help), "==== ballast ") {
		if !hasFlag.MatchString(page) {
			continue
		}
		found++
		command, _, _ := strings.Cut(page, "\n")
		runsIt := func(line string) bool { return strings.HasPrefix(line, command+" ") }
		if !slices.ContainsFunc(slices.Concat(previewedLines, plannedLines), runsIt) && !slices.Contains(elsewhere, command) {
			t.Errorf("no test compares ballast %s with its dry run: add a line to previewedLines", command)
		}
	}
	if found <= len(elsewhere) {
		t.Errorf("only %d commands with --dry-run were found in the golden help", found)
	}
}
