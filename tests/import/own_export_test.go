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
	to.load(1, past, flags+"posted", "2 rows cannot be imported", `"ann" has "50.00" in grants (column "free")`, `column "restricted"`)
	to.load(1, past, flags+"paid", "1 row cannot be imported", `does not show whether the money in column "paid" is in grants`)
	to.load(1, export("entries -"), "--create-accounts --id sequence --account credit_account --kind-is credit --accept kind",
		`the entry is of kind "grant_created"`)

	from.must("hold", "create", "bob", "1.00")
	present := export("accounts -")
	to.load(1, present, flags+"posted", "nothing was sent: 3 rows", `"ann" has "50.00" in grants (column "granted")`,
		`"cy" has "3.00" in grants (column "restricted")`, `"di" has "4.00"`, `column "held"`)
	to.load(1, present, flags+"posted --skip-bad", "3 rows skipped")
	to.holds("bob 800")
	to.load(0, present, "--labels-only --labels labels --create-accounts")

	const head = "account,ledger,posted,granted,parent\n"
	to.load(1, to.file(head+"eve,usd,0.00,5.00,\n"), flags+"posted", `"eve" has "5.00"`) // she has used 5.00 of an overdraft
	to.load(0, to.file(head+"ann,usd,10.00,0,\n"), flags+"posted")
	to.holds("ann 1000")
}
