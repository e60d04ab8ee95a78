package importer

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func accept(topic string) func(*Options) { return func(o *Options) { o.Accept = []string{topic} } }

func asOpening(o *Options) { o.OpeningBalances = true }

// Each file stops, and is imported with the flag that its error names.
func TestADoubtAboutMoneyStopsTheImport(t *testing.T) {
	const head = "id,account,amount\n"
	withoutIDs := func(o *Options) { o.IDFromRow = true }
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		says    string
		settle  func(*Options)
		want    string
	}{
		"cents": {head + "1,a,1250\n", with(), "If it means 12.50, give --unit 0.01", func(o *Options) { o.Unit = "0.01" }, "a 1250"},
		"euros": {head + "1,a,1250.0\n", with(), "Otherwise, give --unit 1", func(o *Options) { o.Unit = "1" }, "a 125000"},
		"cents with decimals": {
			head + "1,a,12.00\n", func(o *Options) { o.Unit = "0.01" }, "--accept unit", accept(aboutUnit), "a 12",
		},
		"a row twice": {
			"account,amount\na,1.50\nb,2.25\na,1.50\n", with(asOpening, withoutIDs), `"a" more than once (line 4)`,
			accept(aboutRepeats), "a 300, b 225",
		},
		"a dated row twice": {
			"account,amount,day\na,1.50,2026-01-01\na,1.50,2026-01-01\n", with(asOpening, withoutIDs, func(o *Options) { o.Time = "day" }),
			`"a" more than once (line 3)`, accept(aboutRepeats), "a 300",
		},
		"a balance and a 0": {head + "1,a,1.50\n2,a,0\n", asOpening, `"a" more than once (line 3)`, accept(aboutRepeats), "a 150"},
		"two snapshots": {
			"id,account,day,balance\n1,a,2026-01-01,1.50\n2,a,2026-02-01,2.25\n",
			func(o *Options) { o.Amount, o.Time, o.Accept = "balance", "day", []string{aboutBalance} }, "--accept repeats",
			func(o *Options) { o.Accept = append(o.Accept, aboutRepeats) }, "a 375",
		},
		"a grant twice": {
			"account,amount,ends\na,1.50,never\na,1.50,never\n", with(asOpening, withoutIDs, func(o *Options) { o.Expires = "ends" }),
			"--accept repeats", accept(aboutRepeats), "a 300",
		},
		"a cut number":     {head + "1,a,12.50\n2,b,17.2", with(), `"17.2" in column "amount"`, accept(aboutLastLine), "a 1250, b 1720"},
		"a missing number": {head + "1,a,12.50\n2,b,", asOpening, "--accept last-line", accept(aboutLastLine), "a 1250, b 0"},
		"similar names":    {head + "1,007,1.50\n2,7,2.25\n", with(), "--accept names", accept(aboutNames), "007 150, 7 225"},
		"an unknown status": {
			"id,account,amount,status\n1,a,1.50,paid\n2,b,2.25,disputed\n", with(), "--leave-out 'status=disputed'",
			leavingOut("status", "disputed"), "a 150",
		},
		"a partial refund": {
			"id,account,amount,Amount Refunded\n1,a,1.50,0.50\n", with(), "--accept status", accept(aboutStatus), "a 150",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balancesAsGiven(t, c.content, "EUR", 2, with(allCredits, c.flags))
			checkOutcome(t, got, err, c.says)
			got, _, err = balancesAsGiven(t, c.content, "EUR", 2, with(allCredits, c.flags, c.settle))
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestAFileWithOneReadingGoesOn(t *testing.T) {
	const head = "id,account,amount\n"
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"no last line end":        {head + "1,a,12.50\n2,b,17.25", with(), "a 1250, b 1725"},
		"a spreadsheet's numbers": {head + "1,a,12.5\n2,b,3\n3,c,17", with(), "a 1250, b 300, c 1700"},
		"a single row":            {head + "1,a,12.5", with(), "a 1250"},
		"a sign after the number": {head + "1,a,12.50 €\n2,b,17 €", with(), "a 1250, b 1700"},
		"cash and two packs": {
			"id,account,amount,ends\n1,a,1.50,\n2,a,5.00,never\n3,a,5.00,never\n",
			with(asOpening, func(o *Options) { o.Expires = "ends" }), "a 1150",
		},
		"no cash, and a pack": {
			"id,account,amount,ends\n1,a,0,\n2,a,5.50,never\n", with(asOpening, func(o *Options) { o.Expires = "ends" }), "a 550",
		},
		"cash, and a pack that is used up": {
			"id,account,amount,ends\n1,a,5.50,\n2,a,0,never\n", with(asOpening, func(o *Options) { o.Expires = "ends" }), "a 550",
		},
		"other ways to write a status": {"id,account,amount,status\n1,a,1.50,paid\n2,a,2.25,NULL\n3,a,4.00,ｐａｉｄ\n", with(), "a 775"},
		"the states of addresses":      {"id,account,amount,state\n1,a,1.50,CA\n2,b,2.25,\n", with(), "a 150, b 225"},
		"the statuses of customers":    {"id,account,amount,status\n1,a,1.50,active\n2,b,2.25,gold\n", asOpening, "a 150, b 225"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balancesAsGiven(t, c.content, "EUR", 2, with(allCredits, c.flags))
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestAFlagOfDeletionIsRecognisedUnderAnyName(t *testing.T) {
	for column, cells := range map[string]struct{ deleted, kept string }{
		"_fivetran_deleted":  {"TRUE", "FALSE"},
		"_sdc_deleted_at":    {"2026-03-14T10:00:00Z", ""},
		"_AB_CDC_DELETED_AT": {"2026-03-14", "NULL"},
		"ISDELETED":          {"1.0", "0.0"},
		"IsDeleted__c":       {"true", "false"},
		"soft_delete_flag":   {"Y", "N"},
		"del_flg":            {"1", "0"},
		"deleted_date_key":   {"2026-03-14", "0001-01-01"},
		"deletion_status":    {"deleted", "none"},
		"mailgun_deleted":    {"true", "false"},
		"RUNDELETED":         {"true", "false"},
		"crm_is_not_deleted": {"0.0", "1.0"},
		"ISNOTDELETED":       {"false", "true"},
		"not_deleted":        {"false", "true"},
	} {
		content := "id,account,amount," + column + "\n1,a,5.50," + cells.kept + "\n"
		got, _, err := balances(t, content, "EUR", 2, allCredits)
		checkOutcome(t, got, err, "a 550")
		content += "2,b,7.25," + cells.deleted + "\n"
		got, _, err = balances(t, content, "EUR", 2, allCredits)
		checkOutcome(t, got, err, "--leave-out '"+column+"=")
		got, _, err = balances(t, content, "EUR", 2, with(allCredits, accept(aboutStatus)))
		checkOutcome(t, got, err, "a 550, b 725")
	}
	for _, column := range []string{"can_delete", "deletable", "deletion_protection", "model_flag"} {
		got, _, err := balances(t, "id,account,amount,"+column+"\n1,a,5.50,true\n", "EUR", 2, allCredits)
		checkOutcome(t, got, err, "a 550")
	}
}

func TestRowsThatMayBeInExpiredHistoryStopTheImport(t *testing.T) {
	store := newFakeStore()
	load := func(rows string, flags ...func(*Options)) error {
		options := optionsFor(writeFile(t, header+rows))
		with(flags...)(&options)
		_, err := Run(t.Context(), store, options)
		return err
	}
	row := func(id, account, date string) string {
		return fmt.Sprintf("%s,%s,%s,credit,1.50,\n", id, account, date)
	}
	if err := load(row("paid", "ann", "2025-03-01")); err != nil {
		t.Fatal(err)
	}
	store.expire()
	for _, date := range []string{"2025-03-01", ""} {
		if err := load(row("paid", "ann", date)); err == nil || !strings.Contains(err.Error(), "--accept expired") {
			t.Errorf("with the date %q: %v", date, err)
		}
	}
	late := row("late", "ann", "2025-04-01")
	for i, err := range []error{
		load(row("new", "ann", time.Now().Add(time.Hour).Format(time.RFC3339))),
		load(row("first", "bob", "2025-03-01")),
		load(row("second", "bob", "")),
		load(late, accept(aboutExpired)),
		load(late),
	} {
		if err != nil {
			t.Errorf("file %d: %v", i, err)
		}
	}
	if posted := store.accounts["ann"].GetPosted(); posted != 450 {
		t.Errorf("ann has %d", posted)
	}
}

func TestTheSameMovementUnderAnotherIDStopsTheImport(t *testing.T) {
	store := newFakeStore()
	load := func(rows, prefix string) error {
		options := optionsFor(writeFile(t, header+rows))
		options.IDPrefix = prefix
		_, err := Run(t.Context(), store, options)
		return err
	}
	const first, second = "1,ann,2025-03-01,credit,1.50,\n", "2,ann,2025-03-01,credit,1.50,\n"
	for _, rows := range []string{first, first + second} {
		if err := load(rows, ""); err != nil {
			t.Fatal(err)
		}
	}
	if err := load(first+second, "new-"); err == nil || !strings.Contains(err.Error(), "possible duplicates: 2 rows") {
		t.Error(err)
	}
}
