package importer

import (
	"slices"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// step is one import in a series.
type step struct {
	content string
	flags   func(*Options) // nil: those of the series
	want    int64          // the balance of account a afterwards
	says    string         // what the error says; "conflict": the store refuses rows
}

func runSteps(t *testing.T, store *fakeStore, flags func(*Options), steps []step) {
	t.Helper()
	for i, s := range steps {
		options := optionsFor(writeFile(t, s.content))
		options.Mapping = DefaultMapping()
		flags(&options)
		if options.Floor = "-1000"; s.flags != nil {
			s.flags(&options)
		}
		notInCents(&options)
		report, err := Run(t.Context(), store, options)
		said := ""
		switch {
		case err != nil:
			said = err.Error()
		case report.RefusedReasons["conflict"] > 0:
			said = "conflict"
		case !report.Clean():
			t.Fatalf("step %d: %+v", i+1, report)
		}
		if got := store.accounts["a"].GetPosted(); got != s.want || !strings.Contains(said, s.says) || s.says == "" && said != "" {
			t.Fatalf("step %d: balance %d and %q, want %d and %q", i+1, got, said, s.want, s.says)
		}
	}
}

func duplicates(action string) func(*Options) { return func(o *Options) { o.Duplicates = action } }

func untimed(o *Options) { statement(o); o.Time = "" }

func TestIDsFromContent(t *testing.T) {
	const (
		german = "date;text;nr;amount\n14.10.26;x;007;300,00\n15.10.26;y;008;-74,80\n"
		coffee = "date,text,amount\n2026-10-14,coffee,-3\n"
		tea    = "date,text,amount\n2026-10-14,tea,-3\n"
		usage  = "identity/LineItemId,bill/InvoiceId,lineItem/UsageAccountId,lineItem/UsageStartDate," +
			"lineItem/CurrencyCode,lineItem/UnblendedCost\n"
	)
	savedAgain := []step{
		{content: german, want: 22520},
		{content: "date;text;nr;amount;;\r\n14.10.2026;x ;7;300;;\r\n15.10.2026;y;8;-74,8;;\r\n", want: 22520},
		{content: "Amount,Date,Text,Nr\n300.0,2026-10-14,x,7\n-74.8,46310,y,8\n", want: 22520},
		{content: "date;text;note;nr;amount\n14.10.26;x;new;007;300,00\n15.10.26;y;new;008;-74,80\n16.10.26;z;new;009;1\n", want: 22620},
		{content: "date;text;note;nr;amount\n14.10.26;x;new;007;300,00\n16.10.26;z;new;009;1\n", want: 22620},
		{content: german, want: 22620},
	}
	for name, c := range map[string]struct {
		flags func(*Options)
		steps []step
	}{
		"saved again, and a new column":                 {statement, savedAgain},
		"saved again, and a new column, without a time": {untimed, savedAgain},
		"a column is removed": {statement, []step{
			{content: german, want: 22520}, {content: "date;amount\n14.10.26;300\n14.10.26;300\n", want: 52520},
		}},
		"one file for each customer": {statement, []step{
			{content: coffee, flags: func(o *Options) { o.ToAccount = "b" }}, {content: coffee, want: -300},
		}},
		"a file grows by an equal movement": {statement, []step{
			{content: coffee, want: -300},
			{content: tea + "2026-10-14,coffee,-3\n", want: -600},
			{content: tea + "2026-10-14,coffee,-3\n2026-10-14,coffee,-3.00\n", want: -900},
		}},
		"an equal movement with another text": {statement, []step{
			{content: coffee, want: -300},
			{content: tea, want: -300, says: "possible duplicates: 1 row, the first on line 2, with the account, amount and time"},
			{content: tea, flags: duplicates("skip"), want: -300},
			{content: tea, flags: duplicates("import"), want: -600},
			{content: tea, want: -600},
		}},
		"imported before with ids of its own": {statement, []step{
			{content: coffee, flags: func(o *Options) { o.IDFromRow, o.ID = false, "text" }, want: -300},
			{content: coffee, want: -300, says: "--duplicates skip"},
		}},
		"a spreadsheet drops the seconds": {statement, []step{
			{content: "date,amount\n2026-10-14 09:30:15,-3\n", want: -300},
			{content: "date,amount\n10/14/2026 9:30,-3\n", want: -300, says: "--duplicates skip"},
		}},
		"a spreadsheet drops the time of day": {with(statement, func(o *Options) { o.Timezone = "Asia/Tokyo" }), []step{
			{content: "date,amount\n2026-10-14 03:30,-3\n", want: -300},
			{content: "date,amount\n2026-10-14,-3\n", want: -300, says: "--duplicates skip"},
		}},
		"a spreadsheet drops the zeros of a date that is not read": {untimed, []step{
			{content: "date,amount\n03/04/2026,-3\n", want: -300}, {content: "date,amount\n3/4/2026,-3\n", want: -300},
		}},
		"another prefix": {statement, []step{
			{content: coffee, want: -300},
			{content: coffee, flags: func(o *Options) { o.IDPrefix = "x-" }, want: -300, says: "--duplicates import"},
		}},
		"other flags": {statement, []step{
			{content: coffee, want: -300},
			{content: coffee, flags: cardSigns, want: -300, says: "conflict"},
			{content: coffee, flags: func(o *Options) { o.Timezone = "Asia/Tokyo" }, want: -300, says: "conflict"},
			{content: coffee, flags: func(o *Options) { o.Reference = "text" }, want: -300, says: "conflict"},
			{content: coffee, flags: untimed, want: -300, says: "no time to compare"},
		}},
		"a monthly fee without a time": {untimed, []step{
			{content: "date,amount\n2026-01-31,-5\n", want: -500},
			{content: "date,amount\n2026-02-28,-5\n", want: -1000},
			{content: "date,amount,note\n2026-03-31,-5,x\n", want: -1500},
			{content: "day,amount\n2026-04-30,-5\n", want: -1500, says: "no time to compare"},
			{content: "day,amount\n2026-04-30,-5\n", flags: duplicates("import"), want: -2000},
			{content: "day,amount\n2026-05-31,-5\n", want: -2500},
		}},
		"a pending row is booked": {with(statement, leavingOut("status", "pending"), func(o *Options) {
			o.IDWithout = []string{"status"}
		}), []step{
			{content: "date,status,amount\n2026-10-14,pending,1\n2026-10-14,done,1\n", want: 100},
			{content: "date,status,amount\n2026-10-14,done,1\n", want: 100},
			{content: "date,status,amount\n2026-10-14,done,1\n2026-10-14,done,1\n", want: 200},
		}},
		"a total is saved again": {with(untimed, func(o *Options) { o.Total = true }), []step{
			{content: "day,amount\n1,0.50\n2,0.25\n", want: 75},
			{content: "day;amount;note\n1;0,5;x\n2;0,25;x\n", want: 75},
			{content: "day,amount,note\n1,0.5,x\n2,0.25,x\n3,1,x\n", want: 75, says: "an earlier --total included"},
			{content: "day,amount,note\n3,0.5,x\n4,0.5,x\n", want: 175},
		}},
		"AWS writes a month again": {func(o *Options) { o.Mapping = mustLoad(t, "aws-usage") }, []step{
			{content: usage + "k1,,a,2026-10-14T00:00:00Z,CZK,10.25\nk2,,a,2026-10-15T00:00:00Z,CZK,2.25\n", want: -1250},
			{content: usage + "m1,900,a,2026-10-14T00:00:00Z,CZK,10.25\nm2,900,a,2026-10-15T00:00:00Z,CZK,2.25\n", want: -1250},
			{
				content: usage + "n1,900,a,2026-10-14T00:00:00Z,CZK,9\nn2,900,a,2026-10-15T00:00:00Z,CZK,2\n",
				want:    -1250, says: "an earlier --total included",
			},
			{content: usage + "k1,,a,2026-11-14T00:00:00Z,CZK,10.25\nk2,,a,2026-11-15T00:00:00Z,CZK,2.25\n", want: -2500},
		}},
	} {
		t.Run(name, func(t *testing.T) { runSteps(t, newFakeStore(), c.flags, c.steps) })
	}
}

// Ids are stored in users' clusters. If these change, rows that were imported count again.
func TestContentIDsStayTheSame(t *testing.T) {
	const content = "date,text,amount\n2026-10-14,Café 12:30,-3.50\n2026-10-14,Café 12:30,-3.50\n"
	store := newFakeStore()
	runSteps(t, store, statement, []step{
		{content: content, want: -700},
		{content: content, flags: func(o *Options) { o.Total, o.IDPrefix = true, "p-" }, want: -1400},
	})
	got := slices.DeleteFunc(store.order, func(id string) bool { return id == "account:a" })
	want := []string{
		"row:cc241f.3ac639d0eca3821c5554a9f7", "row:cc241f.3ac639d0eca3821c5554a9f7-2",
		"p-total:cc241f.3ac639d0eca3821c/758c73a1d9470438aaa953ef",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// The id in this test is the one that Ballast 0.2.0 makes. tests/compat has what that release
// imported.
func TestLegacyIDsAreRecognised(t *testing.T) {
	const content = "date,text,amount\n2026-10-14,coffee,3.00\n"
	store := newFakeStore()
	_, err := store.Submit(t.Context(),
		&ballastv1.Operation{Id: "open", Kind: &ballastv1.Operation_CreateAccount{
			CreateAccount: &ballastv1.CreateAccount{Account: "a", Ledger: "czk"},
		}},
		&ballastv1.Operation{
			Id: "row:d05256d4b73666369b6b55c8fa63d2a4", Attempt: 1, EventTime: time.Date(2026, 10, 14, 0, 0, 0, 0, time.UTC).UnixNano(),
			Kind: &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: "a", Amount: 300}},
		})
	if err != nil {
		t.Fatal(err)
	}
	runSteps(t, store, statement, []step{
		{content: content, want: 300},
		{content: content, flags: cardSigns, want: 300, says: "conflict"},
		{content: strings.Replace(content, "3.00", "3", 1), want: 300, says: "possible duplicates"},
		{content: content, flags: func(o *Options) { o.ToAccount = "b" }, want: 300},
		{content: content + "2026-10-14,coffee,3.00\n", want: 600},
	})
}
