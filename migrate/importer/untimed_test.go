package importer

import (
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	noDateToCompare = "no time or date that tells them apart"
	awsHeader       = "identity/LineItemId,lineItem/UsageAccountId,lineItem/UsageStartDate,lineItem/CurrencyCode,lineItem/UnblendedCost\n"
)

func totalled(o *Options) { untimed(o); o.Total = true }

// Without a time, a row whose unused cells have changed must not count again unasked.
func TestChangedCellsWithoutATime(t *testing.T) {
	for name, c := range map[string]struct {
		flags func(*Options)
		steps []step
	}{
		"a row with a date": {untimed, []step{
			{content: "date,status,amount\n2025-10-14,open,-5\n", want: -500},
			{content: "date,status,amount\n14.10.2025,paid,-5\n", want: -500, says: noDateToCompare},
			{content: "date,status,amount\n14.10.2025,paid,-5\n", flags: duplicates("skip"), want: -500},
			{content: "date,status,note,amount\n14.10.2025,paid,x,-5\n", want: -500, says: noDateToCompare},
			{content: "date,status,amount\n2025-11-14,open,-5\n", want: -1000},
		}},
		"a later date changes": {untimed, []step{
			{content: "day,exported,amount\n2025-10-14,2025-10-15,-5\n", want: -500},
			{content: "day,exported,amount\n2025-10-14,2025-10-16,-5\n", want: -500, says: noDateToCompare},
		}},
		"a month, beside numbers that could be days": {untimed, []step{
			{content: "for,zip,phone,amount\n2025-10,40213,1234567890,-5\n", want: -500},
			{content: "for,zip,phone,amount\n2025-11,40213,1234567890,-5\n", want: -1000},
		}},
		"a row without a date": {untimed, []step{
			{content: "card,amount\n4711081500123456789,-5\n", want: -500},
			{content: "card,amount\n4.71108E+18,-5\n", want: -500, says: noDateToCompare},
			{content: "card,amount\n4.71108E+18,-5\n", flags: func(o *Options) { o.IDPrefix = "november-" }, want: -1000},
		}},
		"references tell rows apart": {with(untimed, func(o *Options) { o.Reference = "invoice" }), []step{
			{content: "invoice,amount\nR-1,-5\n", want: -500}, {content: "invoice,amount\nR-2,-5\n", want: -1000},
		}},
		"the month first, then the year first": {untimed, []step{
			{content: "date,amount\n10/03/2025,-5\n", want: -500},
			{content: "date,amount\n2025-10-03,-5\n", want: -500, says: noDateToCompare},
		}},
		"the year first, then the month first": {untimed, []step{
			{content: "date,amount\n2025-10-03,-5\n", want: -500},
			{content: "date,amount\n10/3/2025,-5\n", want: -500, says: noDateToCompare},
		}},
		"a pending row gets its time": {statement, []step{
			{content: "date,text,amount\n,coffee,-5\n", want: -500},
			{content: "date,text,amount\n2025-10-14,coffee,-5\n", want: -500, says: noDateToCompare},
		}},
		"a total": {totalled, []step{
			{content: "day,item,amount\n2025-10-01,k1,0.5\n2025-10-31,k2,0.25\n", want: 75},
			{content: "day,item,amount\n2025-10-01,m1,0.5\n2025-10-31,m2,0.25\n", want: 75, says: noDateToCompare},
			{content: "day,item,amount\n2025-11-01,n1,0.5\n2025-11-30,n2,0.25\n", want: 150},
		}},
	} {
		t.Run(name, func(t *testing.T) { runSteps(t, newFakeStore(), c.flags, c.steps) })
	}
}

// Ballast 0.2.0 debited 5.00 on 3 November 2025, from a file that has been rewritten since.
func TestRewrittenFilesOfAnOlderVersion(t *testing.T) {
	const rowID, totalID = "row:d05256d4b73666369b6b55c8fa63d2a4", "total:0123456789abcdef/d05256d4b73666369b6b55c8fa63d2a4"
	aws := func(o *Options) { o.Mapping = mustLoad(t, "aws-usage") }
	month := func(month, cost string) string {
		return awsHeader + "x1,a,2025-" + month + "-01T00:00:00Z,CZK,1\nx2,a,2025-" + month + "-30T00:00:00Z,CZK," + cost + "\n"
	}
	for name, c := range map[string]struct {
		id    string
		flags func(*Options)
		steps []step
	}{
		"rows": {rowID, untimed, []step{
			{content: "date,amount\n2025-11-30,-5\n", want: -1000},
			{content: "date,amount\n2025-10-31,-5\n", want: -1000, says: noDateToCompare},
			{content: "date,amount\n2200-10-31,-5\n", want: -1000, says: noDateToCompare},
		}},
		"rows without dates": {rowID, untimed, []step{{content: "text,amount\nfee,-5\n", want: -500, says: noDateToCompare}}},
		"rows that now get a time": {rowID, statement, []step{
			{content: "date,amount\n2025-10-31,-5\n", want: -500, says: noDateToCompare},
			{content: "date,amount\n2025-11-30,-5\n", want: -1000},
		}},
		"a month of AWS": {totalID, aws, []step{
			{content: month("10", "4"), want: -500, says: noDateToCompare},
			{content: month("10", "4.5"), want: -500, says: "may include the same usage"},
			{content: month("10", "4.5"), flags: duplicates("skip"), want: -500},
			{content: month("11", "4"), want: -1000},
			{content: month("10", "4"), want: -1000, says: noDateToCompare},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			store := newFakeStore()
			_, err := store.Submit(t.Context(),
				&ballastv1.Operation{Id: "open", Kind: &ballastv1.Operation_CreateAccount{
					CreateAccount: &ballastv1.CreateAccount{Account: "a", Ledger: "czk", Floor: -100000},
				}},
				&ballastv1.Operation{Id: c.id, Attempt: 1, Kind: &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{Account: "a", Amount: 500}}})
			if err != nil {
				t.Fatal(err)
			}
			store.entries["a"][1].LogTime = time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC).UnixNano()
			runSteps(t, store, c.flags, c.steps)
		})
	}
}
