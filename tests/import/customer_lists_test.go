package importtest

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/migrate/importer"
)

const asList = "--opening-balances --create-accounts --account customer --amount balance --signed "

// holds checks accounts, each written as "ID POSTED" and then its labels.
func (s labelShop) holds(accounts ...string) {
	s.t.Helper()
	for _, want := range accounts {
		a, err := s.client.Account(s.t.Context(), strings.Fields(want)[0])
		labels := strings.Trim(strings.TrimPrefix(fmt.Sprint(a.GetLabels()), "map"), "[]")
		if got := strings.TrimSpace(fmt.Sprintln(a.GetId(), a.GetPosted(), labels)); got != want {
			s.t.Errorf("%q, want %q: %v", got, want, err)
		}
	}
}

func TestNewerListIsNeverAdded(t *testing.T) {
	t.Parallel()
	for name, ids := range map[string]string{"content": "--id-from-row", "column": "--id customer"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, flags := openLabelShop(t), asList+ids
			monday := s.file("customer,orders,balance\nann,1,50.00\nbob,1,30.00\ncy,1,20.00\ned,1,1.00\n")
			friday := s.file("customer,orders,balance\nann,2,45.00\nbob,2,30.00\ncy,2,0.00\ndi,1,5.00\ned,1,\n")
			s.load(0, monday, flags)
			s.submit(client.NewDebit("ann", 100))
			for _, dry := range []string{" --dry-run", ""} {
				s.load(2, friday, flags+dry, "line 2: ann: 50.00 before, 45.00 in this file", "line 4: cy: 20.00 before, 0.00 in this file",
					"2 fell to 0", "ballast reverse")
			}
			s.load(0, monday, flags)
			s.load(2, s.file("customer,orders,balance\nann,1,50.00\ncy,1,0\n"), flags, "1 fell to 0")
			s.load(0, s.file("customer,orders,balance\ndi,1,5.00\n"), flags)
			s.holds("ann 4900", "bob 3000", "cy 2000", "di 500", "ed 100")
		})
	}
}

func TestNewerListWithOtherFlags(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	plain := strings.TrimPrefix(asList, "--opening-balances")
	for account, c := range map[string]struct{ first, second string }{
		"grants":    {asList + "--id id --expires ends", asList + "--id id --expires ends"},
		"columns":   {plain + "--id-from-row --id-without id", asList + "--id-from-row"},
		"prefix":    {plain + "--id customer", asList + "--id customer --id-prefix feb"},
		"forgotten": {asList + "--id-from-row", plain + "--id-from-row"},
		"never":     {plain + "--id-from-row", plain + "--id-from-row"},
		"sale":      {plain + "--id id", asList + "--id id"},
	} {
		const list = "id,customer,balance,ends\n%[1]s%[2]d,%[1]s,%[2]d.00,never\n"
		s.load(0, s.file(fmt.Sprintf(list, account, 50)), c.first)
		s.load(2, s.file(fmt.Sprintf(list, account, 45)), c.second, "50.00 before, 45.00 in this file", "--opening-balances")
		s.holds(account + " 5000")
	}
}

func TestListStaysARepeatAfterOtherImports(t *testing.T) {
	t.Parallel()
	s, flags := openLabelShop(t), asList+"--id-from-row"
	list := s.file("customer,balance\nann,50.00\nbob,\ncy,0\n")
	s.load(0, list, flags)
	s.load(0, s.file("account,amount\nann,10.00\nbob,10.00\n"), "--signed --id-from-row")
	s.load(0, s.file("customer,balance,note\ncy,7.00,x\n"), flags)
	s.load(0, list, flags)
	s.load(2, s.file("customer,balance\nann,45.00\n"), flags, "ann: 50.00 before")
	s.holds("ann 6000", "bob 1000", "cy 700")
}

// With --raw, ids and labels are those that release 0.7.0 made.
func TestIDsWithApostrophesKeepTheirAnswers(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	const head, flags = "id,account,kind,amount,phone\n", "--create-accounts --unit 1 --label phone"
	old := s.file(head + "'901,ann,credit,1,'+4912\n'902,ann,debit,5,\n")
	s.load(1, old, flags+" --raw")
	s.submit(client.NewCredit("ann", 1000))
	if said := s.load(1, old, flags); strings.Contains(said, "keep their own values") {
		t.Error(said)
	}
	s.load(1, s.file(head+"'901,bob,credit,1,\n"), flags, "conflict")
	s.holds("ann 1100 phone:'+4912", "bob 0")
}

func TestSeveralOpeningAmounts(t *testing.T) {
	t.Parallel()
	s, flags := openLabelShop(t), asList+"--id-from-row"
	s.load(0, s.file("customer,balance\nann,1.00\nbob,1.00\n"), flags)
	twice := s.file("customer,balance\nann,1.00\nann,2.00\nbob,1.00\n")
	s.load(2, twice, flags, `the list has account "ann" more than once (line 3)`)
	s.load(0, twice, flags+" --accept repeats")
	grants := "customer,balance,ends\nann,4.00,never\nbob,0,\n"
	for range 2 {
		s.load(0, s.file(grants), flags+" --expires ends")
	}
	s.load(2, s.file(strings.Replace(grants, "4.00", "3.50", 1)), flags+" --expires ends", "ann (grants): 4.00 before, 3.50")
	bonus := s.file("customer,balance\nann,8.00\n")
	s.load(2, bonus, flags, "--accept balance")
	s.load(0, bonus, flags+" --accept balance")
	s.load(0, bonus, flags)
	s.holds("ann 1500", "bob 100")
}

func TestListsAsShopsExportThem(t *testing.T) {
	t.Parallel()
	s, flags := openLabelShop(t), asList+"--id customer --label phone --floor=-9.00"
	const head = "customer,phone,balance\n"
	list := s.file(head + "'701,'+15550101,'10.00\n'702,,\n'703,,'-2.50\n't-Hooft,,NULL\n")
	s.load(0, list, flags, "without the apostrophe", "2 rows with an empty balance")
	s.load(2, s.file(head+"701,+15550101,10\n"), flags, "under another id") // saved again
	s.holds("701 1000 phone:+15550101", "702 0", "703 -250", "'t-Hooft 0")
	s.load(2, s.file(head+"'704,,1\n704,,2\n"), asList+"--id-from-row", "--raw")
	s.load(1, s.file(head+"705,,1\nExported on Monday,,\n"), flags, "may be a remark")

	// With --raw, accounts and ids are those that release 0.7.0 made.
	for account, ids := range map[string]string{"'801": "--id customer", "'802": "--id-from-row"} {
		old := s.file(head + account + ",,3.00\n")
		s.load(0, old, asList+ids+" --raw")
		s.load(0, old, asList+ids+" --dry-run", "1 row took effect in an earlier import")
		s.load(0, old, asList+ids, "stays in use")
		s.load(2, s.file(head+account[1:]+",,2.00\n"), asList+ids, "would open it again")
		s.holds(account + " 300")
	}
	s.must("reconcile", s.file("account,balance\n'701,10.00\n'801,3.00\n"), "--ledger", "usd", "--listed")

	s.load(0, s.file("account,plan,at\n702,mid,2026-02-01\n702,new,2026-03-01\n702,old,2026-01-01\n"), "--labels-only --label plan --time at")
	s.holds("702 0 plan:new")
	s.load(0, s.file("account,name\n703,Jos\xe9\n"), "--labels-only --label name --dry-run --encoding windows-1252",
		`a name as it is read: "José"`)

	export := s.file("account,ledger,posted,parent\nroot,usd,1.00,\nkey,usd,0.00,root\n")
	const asExport = "--create-accounts --id account --amount posted --signed --opening-balances"
	s.load(1, export, asExport+" --skip-bad", `account "key" has a parent`)
	s.submit(client.NewCreateChildAccount("key", "root"))
	s.load(0, export, asExport)
}

func TestDatesOfAWorkbookBecomeLabels(t *testing.T) {
	t.Parallel()
	s, book := openLabelShop(t), excelize.NewFile()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(book.SetSheetRow("Sheet1", "A1", &[]any{"account", "a", "b", "c", "d"}))
	check(book.SetSheetRow("Sheet1", "A2", &[]any{"ann", 46095, 46095.5, 46095, 46095}))
	for cell, style := range map[string]*excelize.Style{
		"B2": {NumFmt: 14}, "C2": {CustomNumFmt: new(`dd\.mm\.yyyy hh:mm`)}, "D2": {CustomNumFmt: new(`[Red]0 "dummy"`)},
	} {
		id, err := book.NewStyle(style)
		check(err)
		check(book.SetCellStyle("Sheet1", cell, cell, id))
	}
	content, err := book.WriteToBuffer()
	check(err)
	s.load(0, s.file(content.String()), "--labels-only --create-accounts --label a --label b --label c --label d")
	s.holds("ann 0 a:2026-03-14 b:2026-03-14 12:00:00 c:46095 d:46095")
}

func TestDryRunPredictsTheRealRun(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	const head = "id,account,kind,amount,after,plan\n"
	s.load(1, s.file(head+"1,ann,credit,5,,pro\n2,ann,credit,1,,\n3,ice,credit,1,,\n4,ann,debit,7,,\n"),
		"--create-accounts --unit 1 --label plan")
	s.submit(client.NewSetFrozen("ice", client.FullyFrozen), client.NewSetLabels("ann", nil, []string{"plan"}))
	rows := head + "1,ann,credit,5,,pro\n2,ann,credit,2,,\n3,new,credit,1,,free\n5,ann,credit,4,10,\n4,ann,debit,7,,\n6,ann,debit,9,2,\n" +
		"7,ann,debit,2,,\n8,ice,credit,1,,\n9,new,credit,300,,\n"
	for n := range 301 {
		rows += fmt.Sprintf("use-%d,new,debit,1,,\n", n)
	}
	command := "import " + s.file(rows) + " --ledger usd --create-accounts --unit 1 --expect after --label plan -o json"
	run := func(into any, flags string, want int) {
		cmd := s.begin(strings.Fields(command + flags)...)
		if code := cmd.exit(); code != want || json.Unmarshal(cmd.out.Bytes(), into) != nil {
			t.Fatalf("exit code %d: %s%s", code, &cmd.out, &cmd.err)
		}
	}
	var dry importer.Summary
	var actual importer.Forecast
	run(&dry, " --dry-run", 0)
	s.holds("ann 600")
	run(&actual, "", 1)
	if !reflect.DeepEqual(dry.Forecast, &actual) || actual.Refused != 6 || actual.Differing != 1 || actual.Labels.Erased != 1 {
		t.Errorf("predicted %+v\ngot %+v", dry.Forecast, actual)
	}
	if dry.AppliedBefore != 1 || dry.New.Credits != "304.00" || dry.New.Debits != "309.00" {
		t.Errorf("%d rows took effect before, and the run books %+v", dry.AppliedBefore, dry.New)
	}
}
