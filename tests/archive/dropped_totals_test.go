package archive_test

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestADroppedTotalCapGetsItsCountAndASuspensionStaysOne(t *testing.T) {
	b, target := alone(t), t.TempDir()
	shared := b.submit(client.NewCredit(account(0), 1000))[0].GetSequence()
	b.submit(client.NewDebit(account(0), 7))
	b.submit(client.NewSetCaps(account(0), client.Caps{Calendar: []client.CalendarCap{{Period: client.Total, Limit: 200}}}))
	b.submit(client.NewAddExtra(account(0), client.Extra{Period: client.Total, Amount: 50}))
	b.submit(client.NewDebit(account(0), 230))
	b.submit(client.NewSetFrozen(account(0), client.Suspended))
	b.submit(client.NewCharge(account(0), 5))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	b.dropped(0, "apply", target, "--all")
	a, err := b.client.Account(b.ctx, account(0))
	must(t, err)
	if len(a.GetCalendarCaps()) != 1 || !a.GetSuspended() {
		t.Fatalf("the account is %v, want one cap and a suspension", a)
	}
	if use := a.GetCalendarCaps()[0]; use.GetCap().GetPeriod() != "total" || use.GetUsed() != 235 || use.GetExtra() != 50 {
		t.Errorf("the cap is %v, want 235 used of a total cap with 50 extra", use)
	}
}
