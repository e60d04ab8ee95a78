package importtest

import (
	"strings"
	"testing"
	"time"
)

const exportedBalances = "--create-accounts --opening-balances --id account --kind-is credit --amount "

func TestImportOfAnExportNeverTurnsGrantsIntoCash(t *testing.T) {
	t.Parallel()
	from, to := openLabelShop(t), openLabelShop(t)
	from.load(0, from.file("id,account,amount,ends,free,only\n1,ann,10.00,,,\n2,ann,50.00,2099-01-01,yes,\n3,bob,8.00,,,\n"+
		"4,cy,3.00,,,17\n5,di,4.00,2099-01-01,,\n"), "--kind-is credit --expires ends --free free --only only --create-accounts")
	export := func(args string) string { return from.file(from.must(strings.Fields("export " + args)...)) }

	past := export("accounts - --month " + time.Now().UTC().Format("2006-01"))
	to.load(1, past, exportedBalances+"posted --accept terms", "2 rows cannot be imported",
		`"ann" has "50.00" in grants (column "free")`, `column "restricted"`)
	to.load(2, past, exportedBalances+"paid --skip-bad", `does not show whether the money in column "paid" is in grants`, "--accept terms")
	to.load(1, past, exportedBalances+"paid --accept terms", "1 row cannot be imported")
	to.load(1, export("entries -"), "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind",
		`the entry is of kind "grant_created"`)

	present := export("accounts -")
	to.load(1, present, exportedBalances+"posted", "nothing was sent: 3 rows", `"ann" has "50.00" in grants (column "granted")`,
		`"cy" has "3.00" in grants (column "restricted")`, `"di" has "4.00"`)
	to.load(1, present, exportedBalances+"posted --skip-bad", "3 rows skipped")
	to.holds("bob 800")
	to.load(0, present, "--labels-only --labels labels --create-accounts")

	const head = "account,ledger,posted,granted,parent\n"
	to.load(1, to.file(head+"eve,usd,0.00,5.00,\n"), exportedBalances+"posted", `"eve" has "5.00"`) // she has used 5.00 of an overdraft
	to.load(0, to.file(head+"ann,usd,10.00,0,\n"), exportedBalances+"posted")
	to.holds("ann 1000")
}

func TestHeldOrPastMoneyStopsOnlyIfTheLedgerHasGrants(t *testing.T) {
	t.Parallel()
	from, to := openLabelShop(t), openLabelShop(t)
	run := func(commands ...string) {
		for _, command := range commands {
			from.must(strings.Fields(command)...)
		}
	}
	present := func() string { return from.file(from.must("export", "accounts", "-")) }
	past := func() string {
		return from.file(from.must("export", "accounts", "-", "--month", time.Now().UTC().Format("2006-01")))
	}

	run("account create ann --ledger usd", "credit ann 2.00", "hold create ann 1.00")
	to.load(0, present(), exportedBalances+"posted --dry-run", `column "held"`)
	to.load(0, past(), exportedBalances+"posted --dry-run", `column "paid"`)

	// No cell shows this grant: it is paid, and wholly held.
	run("account create bob --ledger usd", "grant create bob 5.00 --expires 400d", "hold create bob 5.00")
	to.load(2, past(), exportedBalances+"posted", "nothing was sent", `column "paid"`, "--accept terms")
	held := present()
	to.load(2, held, exportedBalances+"posted", "nothing was sent", `column "held"`, "--accept terms")
	to.load(0, held, exportedBalances+"posted --accept terms --dry-run", "(accepted)")
	to.load(0, held, exportedBalances+"available")
	to.holds("ann 100", "bob 0")
}

func TestExportWithoutItsLastLineShowsGrantsInItsRows(t *testing.T) {
	t.Parallel()
	to := openLabelShop(t)
	const held = "account,ledger,posted,held,granted\nann,usd,7.00,5.00,0.00\n"
	to.load(0, to.file(held), exportedBalances+"posted --dry-run", `column "held"`)
	to.load(2, to.file(held+"bob,usd,3.00,0.00,3.00\n"), exportedBalances+"posted --skip-bad", `column "held"`, "--accept terms")
	to.load(2, to.file("account,ledger,posted,paid,free\nann,usd,7.00,5.00,2.00\n"), exportedBalances+"paid", `column "paid"`)
}

func TestTrimmedExportKeepsItsGrantsFromBecomingCash(t *testing.T) {
	t.Parallel()
	to := openLabelShop(t)
	for _, column := range []string{"granted", "restricted", "free"} {
		to.load(1, to.file("account,posted,"+column+"\nann,25.00,5.00\n"), exportedBalances+"posted", `"ann" has "5.00" in grants`)
	}
	to.load(1, to.file("account,posted,available,granted\nann,25.00,25.00,5.00\n"), exportedBalances+"available", "in grants")
	const entries = "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind"
	to.load(1, to.file("sequence,kind,credit_account,amount\n7,grant_created,ann,5.00\n"), entries, `"grant_created"`)
	to.load(1, to.file("sequence,kind,credit_account,amount,grant\n7,top_up_succeeded,ann,5.00,t1\n"), entries, `"top_up_succeeded"`)

	// Other systems use these words too.
	to.load(0, to.file("account,posted,amount,restricted\ncy,2026-10-01,3.00,1\n"), exportedBalances+"amount")
	to.load(0, to.file("account,granted,used,available\ndi,10.00,6.00,4.00\n"), exportedBalances+"available")
	to.load(0, to.file("sequence,kind,credit_account,amount,grant\n8,donation,eve,5.00,NSF-17\n"), entries)
	to.holds("cy 300", "di 400", "eve 500")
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

func TestAnExportedWriteOffIsNotImportedAsAPayment(t *testing.T) {
	t.Parallel()
	from, to := openLabelShop(t), openLabelShop(t)
	for _, command := range []string{"account create ann --ledger usd", "credit ann 9.00", "charge ann 25.00", "write-off ann --all"} {
		from.must(strings.Fields(command)...)
	}
	const flags = "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind --skip-bad --leave-out kind=debit"
	to.load(1, from.file(from.must("export", "entries", "-")), flags, "1 row skipped", "ballast write-off")
	to.holds("ann 900")
}
