package scriptcheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// reportOf checks a script against fields that are written as fieldsOf returns them.
func reportOf(t *testing.T, name, fields string) Report {
	t.Helper()
	source := sourceOf(t, name)
	file := fmt.Sprintf("[[script]]\nsha1 = %q\n", scripts.Hash(source))
	for field := range strings.SplitSeq(fields, "; ") {
		switch key, value, _ := strings.Cut(field, "="); {
		case value == "true":
			file += field + "\n"
		case key == "ignore":
			file += key + " = [" + quote(value) + "]\n"
		default:
			file += key + " = " + quote(value) + "\n"
		}
	}
	declared, err := scripts.Parse(file)
	if err != nil {
		t.Fatal(err)
	}
	report, err := Check(t.Context(), source, declared[scripts.Hash(source)])
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// Right declarations agree with their scripts. Each mistake in them is caught.
func TestCheckInBulk(t *testing.T) {
	long.Sweep(t)
	type mistake struct{ right, wrong, in string }
	for _, c := range []struct {
		script, fields, note string
		mistakes             []mistake
	}{
		{
			"charge", "do=debit; key=KEYS[1]; amount=ARGV[1]; id=ARGV[2]; applied=[1, balance, before]; insufficient=[0, balance]; unknown=nil",
			"moves money again if a call is repeated",
			[]mistake{
				{"debit", "credit", Balances},
				{"KEYS[1]", "KEYS[2]", Balances},
				{"amount=ARGV[1]", "amount=ARGV[3]", Balances},
				{"amount=ARGV[1]", "amount=1", Balances},
				{"amount=ARGV[1]", "amount=ARGV[1]; field='cents'", Balances},
				{"amount=ARGV[1]", "amount=ARGV[1]; negative=0", Balances},
				{"id=ARGV[2]", "id=KEYS[1]", Balances},
				{"balance, before", "before, balance", applied},
				{"[0, balance]", "[0, 0]", insufficient},
				{"unknown=nil", "unknown=0", unknown},
				{"unknown=nil", "unknown=nil; zero=0", zero},
			},
		},
		{
			"overdraw", "do=debit; key=KEYS[1]; amount=ARGV[1]; applied=status('OK'); insufficient=0; unknown=status('OK')",
			"takes a balance below 0",
			[]mistake{{"applied=status('OK')", "applied='OK'", applied}},
		},
		{
			"metered", "do=debit; key=KEYS[1]; amount=ARGV[1]; applied=balance; insufficient=-1; unknown=-1; ignore=KEYS[2]",
			"also writes KEYS[2]",
			[]mistake{{"; ignore=KEYS[2]", "", Balances}},
		},
		{
			"pay", "do=transfer; to='bank'; to_field=ARGV[2]; unknown_to=-3; applied=[balance, to_balance]; key='bank'; field=ARGV[1]; " +
				"amount=ARGV[3]; insufficient=-1; unknown=-2", "", []mistake{
				{"to_field=ARGV[2]", "to_field=ARGV[4]", Balances},
				{"to_balance", "to_before", applied},
				{"; unknown_to=-3", "", unknownTo},
			},
		},
		{
			"top_up", "do=credit; key=KEYS[1]; amount=ARGV[1]; id=KEYS[2] .. ARGV[2]; applied=balance; repeated=-1; unknown=0; ignore='top-ups'",
			"opens no account",
			[]mistake{
				{"id=KEYS[2] .. ARGV[2]; ", "", Balances},
				{"KEYS[2] .. ARGV[2]", "KEYS[2]", Balances},
				{"; repeated=-1", "", repeated},
			},
		},
		{
			"take_one", "do=debit; key=KEYS[1]; field=KEYS[2]; amount=1; applied=before; insufficient=0; unknown=nil", "",
			[]mistake{{"amount=1", "amount=2", Balances}},
		},
		{
			"adjust", "do=credit; key=KEYS[1]; field=ARGV[1]; amount=ARGV[2]; signed=true; applied=[200, integer(before), integer(balance)]; " +
				"insufficient=[402, integer(balance), integer(balance)]; unknown=[404]", "",
			[]mistake{{"credit", "debit", Balances}, {"signed=true", "signed=true; decimals=true", Balances}},
		},
		{
			"reserve", "do=hold; key=KEYS[1]; amount=ARGV[1]; id=KEYS[2]; seconds=ARGV[2]; applied=1; repeated=-1; insufficient=0; " +
				"unknown=0; zero=1",
			"set retry_refused",
			[]mistake{{"seconds=ARGV[2]", "seconds=60", "seconds"}, {"id=KEYS[2]", "id=ARGV[2]", Balances}},
		},
		{
			"reserve_beside", "do=hold; key=KEYS[1]; field='total'; amount=ARGV[1]; id=KEYS[2]; applied=balance; repeated=-1; " +
				"insufficient=-2; unknown=-2; zero=balance", "", []mistake{{"do=hold", "do=debit", Balances}},
		},
		{
			"commit", "do=capture; amount=ARGV[1]; hold=KEYS[2]; applied=balance; insufficient=-1; unknown=0", "", []mistake{
				{"do=capture; amount=ARGV[1]", "do=void", Balances},
				{"; amount=ARGV[1]", "", Balances},
				{"KEYS[2]", "KEYS[3]", Balances},
				{"unknown=0", "unknown=1", unknown},
			},
		},
		{
			"release", "do=void; hold=KEYS[2]; applied=1; unknown=0", "",
			[]mistake{{"do=void", "do=capture; insufficient=0", Balances}, {"do=void", "do=capture; insufficient=0; amount=ARGV[1]", Balances}},
		},
	} {
		t.Run(c.script, func(t *testing.T) {
			report := reportOf(t, c.script, c.fields)
			if len(report.Differences) > 0 || report.Calls < 10 || !strings.Contains(fmt.Sprint(report.Notes, report.Warnings), c.note) {
				t.Errorf("the right declaration: %+v", report)
			}
			for _, m := range c.mistakes {
				report := reportOf(t, c.script, strings.Replace(c.fields, m.right, m.wrong, 1))
				if len(report.Differences) == 0 || report.Differences[0].In != m.in {
					t.Errorf("%q in place of %q: %+v, want a difference in %s", m.wrong, m.right, report, m.in)
				}
			}
		})
	}
}

// A ledger on standby refuses calls that the script never refuses. A declaration that makes such a
// refusal final still agrees with its script, but gets a warning.
func TestCheckWarnsOfFinalRefusals(t *testing.T) {
	const fields = "do=credit; key=KEYS[1]; amount=ARGV[1]; id=KEYS[2] .. ARGV[2]; applied=balance; repeated=-1; unknown=0; ignore='top-ups'"
	if report := reportOf(t, "top_up", fields); len(report.Differences) > 0 || !strings.Contains(fmt.Sprint(report.Warnings), "standby") {
		t.Errorf("without retry_refused: %+v", report)
	}
	if report := reportOf(t, "top_up", fields+"; retry_refused=true"); len(report.Differences)+len(report.Warnings) > 0 {
		t.Errorf("with retry_refused: %+v", report)
	}
}
