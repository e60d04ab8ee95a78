package importer

import "testing"

// Each month's statement begins with the balance that the month before has already booked.
func TestOpeningBalanceCountsOnce(t *testing.T) {
	const (
		head     = "id,date,text,amount\n"
		october  = head + "1,2026-10-01,Opening balance,50\n2,2026-10-02,Fee,-5\n"
		november = head + "3,2026-11-01,Opening balance,45\n4,2026-11-02,Fee,-1\n"
		stops    = "--leave-out 'text=Opening balance'. If it is a movement, --accept balance"
	)
	for name, flags := range map[string]func(*Options){
		"ids from content": statement,
		"ids of its own":   with(statement, func(o *Options) { o.IDFromRow = false }),
		"no times":         with(statement, func(o *Options) { o.IDFromRow, o.Time = false, "" }),
	} {
		t.Run(name, func(t *testing.T) {
			runSteps(t, newFakeStore(), flags, []step{
				{content: october, want: 4500},
				{content: october, want: 4500},
				{content: november, want: 4500, says: stops},
				{content: head + "4,2026-11-02,Fee,-1\n3,2026-11-01,Opening balance,45\n", want: 4500, says: stops},
				{content: head + "3,2026-11-01,Balance,45\n4,2026-11-02,Fee,-1\n", want: 4500, says: "--leave-out 'text=Balance'"},
				{content: november, flags: leavingOut("text", "Opening balance"), want: 4400},
				{content: october, want: 4400},
				{content: november, flags: func(o *Options) { o.Accept = []string{"balance"} }, want: 8900},
			})
		})
	}
}

// An account may have had other money before its first statement is imported.
func TestOpeningBalanceBesideOtherMoney(t *testing.T) {
	ownIDs := with(statement, func(o *Options) { o.IDFromRow = false })
	runSteps(t, newFakeStore(), ownIDs, []step{
		{content: "id,amount\nwelcome,5\n", flags: func(o *Options) { o.Time = "" }, want: 500},
		{content: "id,date,text,amount\n1,2026-10-01,Opening balance,50\n2,2026-10-02,Fee,-5\n", want: 5000},
		{content: "id,date,text,amount\n3,2026-11-01,Opening balance,45\n4,2026-11-02,Fee,-1\n", want: 5000, says: "opening balance"},
	})
}
