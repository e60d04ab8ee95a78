package importtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/redismove"
)

// dryRuns runs commands first with --dry-run and then without it, in one output format.
type dryRuns struct {
	*move
	format string
}

func TestDryRunsAnswerLikeTheRealCommands(t *testing.T) {
	for _, format := range []string{"table", "json"} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			d := dryRuns{newMove(t, startDev(t, oneNode), 0), format}
			d.says("ledger create usd --asset USD --scale 2", 0)
			d.says("ledger create eur --asset EUR --scale 2", 0)
			d.importFiles()
			d.importRedis()
			d.moveRedis()
		})
	}
}

func (d dryRuns) importFiles() {
	rows := "id,account,kind,amount,day,plan\n1,ann,credit,5.00,2025-03-01,pro\n2,ann,debit,2.00,2025-03-02,pro\n"
	const flags = " --ledger eur --create-accounts --time day --label plan"
	d.check(os.WriteFile(filepath.Join(d.dir, "first.csv"), []byte(rows), 0o600))
	d.compareImport("import first.csv"+flags, 0, "ann gets 5.00")
	rows += "3,bob,credit,1.00,2025-03-03,free\n"
	d.check(os.WriteFile(filepath.Join(d.dir, "later.csv"), []byte(rows), 0o600))
	d.compareImport("import later.csv"+flags, 0, "2-3")
	rows += "4,ann,debit,9.00,2025-03-03,pro\n"
	d.check(os.WriteFile(filepath.Join(d.dir, "refused.csv"), []byte(rows), 0o600))
	d.compareImport("import refused.csv"+flags, 1, "asked 9.00, available 3.00")
}

func (d dryRuns) importRedis() {
	flags := " --ledger eur --match 'e:*' --connect redis://" + d.primary.Address
	d.primary.Do(d.t, "MSET e:cat 12.50 e:dan -3.00 e:eve 0.00")
	d.compareImport("import redis"+flags, 0, "cat gets 12.50")
	d.primary.Do(d.t, "MSET e:cat 11.00 e:fay 1.00")
	d.compareImport("import redis"+flags, 1, "11.00")
	d.compareImport("import redis --update"+flags, 0, "1.50")
	d.primary.Do(d.t, "SET paid:1 1")
	d.compareImport("import redis --ids 'paid:*'"+flags, 0, "4 balances")
}

func (d dryRuns) moveRedis() {
	d.primary.Do(d.t, "FLUSHALL", "MSET b:gus 2000 session 1")
	d.command = "ballast redis move run --keys 'b:{account}' --ledger usd --connect redis://" + d.primary.Address
	d.follow()
	d.compareStep("redis move switch", 1, "--accept other-keys")
	d.compareStep("redis move switch --accept other-keys,ids", 0, "warning")
	d.says("hold create gus 1.00", 0)
	d.compareStep("redis move back", 1, "--accept terms")
	d.compareStep("redis move back --accept terms", 0, "gus")
	d.compareStep("redis move finish", 0, "refuses money")
}

// output returns what a command prints. If the format is JSON, it decodes that into the values.
func (d dryRuns) output(line string, code int, part string, values ...any) string {
	d.t.Helper()
	if d.format != "json" {
		return d.says(line, code, part)
	}
	out := d.says(line+" -o json 2>/dev/null", code, part)
	out = regexp.MustCompile(`, lag [\d.]+ s`).ReplaceAllString(out, "")
	for _, value := range values {
		d.check(json.Unmarshal([]byte(out), value))
	}
	return out
}

func inOneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// compareImport expects the same summary and warnings, and the result that the dry run forecast.
// code is that of the real command. Both must print part.
func (d dryRuns) compareImport(line string, code int, part string) {
	d.t.Helper()
	var summary importer.Summary
	var report importer.Report
	var result importer.Forecast
	dry, actual := d.output(line+" --dry-run", 0, part, &summary), d.output(line, code, part, &report, &result)
	if report.Refused > 0 { // a real run has its sums before it learns of refusals
		report.Summary.New = summary.New
	} else if strings.Contains(dry, "would be refused") {
		sums := regexp.MustCompile(`this run books: .*`)
		dry, actual = sums.ReplaceAllString(dry, ""), sums.ReplaceAllString(actual, "")
	}
	var same bool
	if d.format == "json" {
		report.Summary.Forecast = &result
		same = reflect.DeepEqual(&summary, report.Summary)
	} else {
		forecast := regexp.MustCompile(`(?m)^  \d+ rows? would .*\n(    .*\n)*`)
		outcome := regexp.MustCompile(`(?ms)^(importing |Ballast knows| *ROWS ).*`)
		same = inOneLine(forecast.ReplaceAllString(dry, "")) == inOneLine(outcome.ReplaceAllString(actual, ""))
	}
	if !same {
		d.t.Errorf("%s: the dry run says\n%s\nbut the command says\n%s", line, dry, actual)
	}
}

// compareStep expects the same exit code, checks, lists and warnings. Only the status of the move
// may differ. Both commands must print part.
func (d dryRuns) compareStep(line string, code int, part string) {
	d.t.Helper()
	var foreseen, answer redismove.Answer
	dry, actual := d.output(line+" --dry-run", code, part, &foreseen), d.output(line, code, part, &answer)
	foreseen.Status, foreseen.StoppedSeconds = answer.Status, answer.StoppedSeconds
	if !reflect.DeepEqual(foreseen, answer) || d.format != "json" && !slices.Equal(findings(dry), findings(actual)) {
		d.t.Errorf("%s: the dry run says\n%s\nbut the command says\n%s", line, dry, actual)
	}
}

// findings returns the sorted paragraphs of a step's text, without the status. Of the checklist,
// which only a dry run prints, it keeps the warnings.
func findings(text string) (found []string) {
	ignored := regexp.MustCompile(`^(.{8}  (ok|accepted|blocks)  |(\w+: )?(Redis|Ballast) serves\.)`)
	warning := regexp.MustCompile(`^.{8}  warning  `)
	for _, paragraph := range regexp.MustCompile(`.+(\n .*)*`).FindAllString(text, -1) {
		if !ignored.MatchString(paragraph) {
			found = append(found, inOneLine(warning.ReplaceAllString(paragraph, "warning: ")))
		}
	}
	slices.Sort(found)
	return found
}
