package importtest

import (
	"strings"
	"testing"
	"time"
)

func TestImportOfAnExportNeverTurnsGrantsIntoCash(t *testing.T) {
	t.Parallel()
	from, to := openLabelShop(t), openLabelShop(t)
	from.load(0, from.file("id,account,amount,ends,free,only\n1,ann,10.00,,,\n2,ann,50.00,2099-01-01,yes,\n3,bob,8.00,,,\n"+
		"4,cy,3.00,,,17\n5,di,4.00,2099-01-01,,\n"), "--kind-is credit --expires ends --free free --only only --create-accounts")
	export := func(args string) string { return from.file(from.must(strings.Fields("export " + args)...)) }
	const flags = "--create-accounts --opening-balances --id account --kind-is credit --amount "

	past := export("accounts - --month " + time.Now().UTC().Format("2006-01"))
	to.load(1, past, flags+"posted --accept terms", "2 rows cannot be imported",
		`"ann" has "50.00" in grants (column "free")`, `column "restricted"`)
	to.load(2, past, flags+"paid --skip-bad", `does not show whether the money in column "paid" is in grants`, "--accept terms")
	to.load(1, past, flags+"paid --accept terms", "1 row cannot be imported")
	to.load(1, export("entries -"), "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind",
		`the entry is of kind "grant_created"`)

	present := export("accounts -")
	to.load(1, present, flags+"posted", "nothing was sent: 3 rows", `"ann" has "50.00" in grants (column "granted")`,
		`"cy" has "3.00" in grants (column "restricted")`, `"di" has "4.00"`)
	to.load(1, present, flags+"posted --skip-bad", "3 rows skipped")
	to.holds("bob 800")
	to.load(0, present, "--labels-only --labels labels --create-accounts")

	const head = "account,ledger,posted,granted,parent\n"
	to.load(1, to.file(head+"eve,usd,0.00,5.00,\n"), flags+"posted", `"eve" has "5.00"`) // she has used 5.00 of an overdraft
	to.load(0, to.file(head+"ann,usd,10.00,0,\n"), flags+"posted")
	to.holds("ann 1000")
}

func TestExportOfAHeldGrantStopsTheImport(t *testing.T) {
	t.Parallel()
	to := openLabelShop(t)
	const flags = "--create-accounts --opening-balances --id account --kind-is credit --amount "
	held := to.file("account,ledger,posted,held,available,granted\nann,usd,7.00,5.00,2.00,0.00\n")
	to.load(2, held, flags+"posted", "nothing was sent", `column "held"`, "--accept terms")
	to.load(0, held, flags+"posted --accept terms --dry-run", "(accepted)")
	to.load(0, held, flags+"available")
	to.holds("ann 200")
}

func TestExportedEntriesThatFillAGrantAreBadRows(t *testing.T) {
	t.Parallel()
	from, to := openLabelShop(t), openLabelShop(t)
	for _, command := range []string{
		"account create ann --ledger usd", "credit ann 9.00", "debit ann 1.00 --id of-cash", "refund of-cash",
		"grant create ann 5.00 --free", "debit ann 2.00 --id of-grant", "refund of-grant",
		"topup policy ann --below 20.00 --charge 30.00 --price 25.00", "allowance set ann 4.00 --every month --free",
	} {
		from.must(strings.Fields(command)...)
	}
	topUp := pick(t, from.must("topup", "list", "-o", "csv"), "id")
	from.must("topup", "settle", topUp, "succeeded")
	entries := from.file(from.must("export", "entries", "-"))
	to.load(1, entries, "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind --skip-bad "+
		"--leave-out kind=debit", "4 rows skipped", `"grant_created"`, `"reversal"`, `"top_up_succeeded"`, `"allowance_granted"`)
	to.holds("ann 1000")
}
