package importer

import (
	"strings"
	"testing"
)

func signedAmountsIn(column string) func(*Options) {
	return func(o *Options) { o.Amount, o.Signed, o.OpeningBalances = column, true, true }
}

func TestAListOfDebtorsIsNotBookedAsCredit(t *testing.T) {
	for _, column := range []string{"debt", "Owes", "amount_owed", "Balance Due (EUR)", "amountDue", "BALANCEDUE", "Outstanding", "Schulden"} {
		content, flags := "id,account,"+column+"\n1,ed,45.10\n2,fay,-2.25\n", signedAmountsIn(column)
		got, _, err := balancesAsGiven(t, content, "EUR", 2, flags)
		checkOutcome(t, got, err, "give --kind-is debit")
		got, _, err = balancesAsGiven(t, content, "EUR", 2, with(flags, accept(aboutKind)))
		checkOutcome(t, got, err, "ed 4510, fay -225")
		got, report, err := balancesAsGiven(t, content, "EUR", 2, with(flags, func(o *Options) { o.KindIs = "debit" }))
		checkOutcome(t, got, err, "ed -4510, fay 225")
		if err == nil && !strings.Contains(report.Summary.First[0], "ed owes 45.10") {
			t.Errorf("the summary says %q", report.Summary.First[0])
		}
	}
}

func TestAColumnThatNamesDebtGoesOnWithoutADoubt(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"debts with a minus": {"id,account,debt\n1,ed,-45.10\n2,fay,0.00\n", signedAmountsIn("debt"), "ed -4510, fay 0"},
		"unspent credit":     {"id,account,outstanding_credit\n1,ed,45.10\n", signedAmountsIn("outstanding_credit"), "ed 4510"},
		"another word":       {"id,account,residue\n1,ed,45.10\n", signedAmountsIn("residue"), "ed 4510"},
		"a column of kinds":  {"id,account,kind,due\n1,ed,credit,45.10\n", func(o *Options) { o.Amount = "due" }, "ed 4510"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balancesAsGiven(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestAMissingColumnNamesEachFlagThatReadsIt(t *testing.T) {
	flags := with(signedAmountsIn("balance"), func(o *Options) { o.ID = "account" })
	got, _, err := balancesAsGiven(t, "Customer,balance\ned,45.10\n", "EUR", 2, flags)
	checkOutcome(t, got, err, "with --id,")
	checkOutcome(t, got, err, "with --account,")
}
