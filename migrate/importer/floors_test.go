package importer

import (
	"errors"
	"strings"
	"testing"
)

// The cluster refuses such an overrun, which would end the import with the account's debt limit
// still raised for it.
func TestDebtUnderAPartsIDStopsBeforeSending(t *testing.T) {
	const content = "id,account,kind,amount\n" +
		"top-1,ann,credit,5.00\n" +
		"sms-1/part1,ann,debit,1.00\n" + // no debt, and so no overrun
		"sms-2/part1,ann,debit,8.00\n" +
		"sms-3/part2,ann,debit,1.00\n"
	for _, dryRun := range []bool{false, true} {
		store, options := newFakeStore(), optionsFor(writeFile(t, content))
		options.Mapping = DefaultMapping()
		options.Accept, options.DryRun = []string{aboutDebts}, dryRun
		_, err := Run(t.Context(), store, options)
		_, isStop := errors.AsType[*UsageError](err)
		if !isStop || !strings.Contains(err.Error(), `2 rows, the first on line 4 with the id "sms-2/part1"`) {
			t.Errorf("dry run %t: %v", dryRun, err)
		}
		if len(store.accounts) > 0 {
			t.Errorf("dry run %t: %d accounts were opened", dryRun, len(store.accounts))
		}
	}
}
