package console

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// countedUnasked is the most accounts whose holds the books add up without being asked. More would
// keep a member busy whenever the page is opened.
const countedUnasked = 100_000

// holdTotal is what a ledger's customers have on hold at present. Reports do not have it, because a
// hold moves no money.
type holdTotal struct {
	Units int64
	// Ask is set instead if the ledger is large. It is the address of the page that has the sum.
	Ask string
	// Problem says why there is no sum.
	Problem string
}

func (v *pageRequest) readHoldTotal(page *books, f *figures) *holdTotal {
	if f.Totals.GetAccounts() > countedUnasked && v.r.FormValue("count") == "" {
		return &holdTotal{Ask: page.address(booksPath, page.At()) + "&count=all"}
	}
	units, err := v.addUpHolds(f.Head)
	if err != nil {
		return &holdTotal{Problem: why(err)}
	}
	return &holdTotal{Units: units}
}

// addUpHolds asks the member that has made a report, which is a follower if there is one.
func (v *pageRequest) addUpHolds(report *ballastv1.ReportHead) (units int64, _ error) {
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	members := v.client.Operator().StatusOfAll(ctx)
	i := slices.IndexFunc(members, func(m client.MemberStatus) bool { return m.Status.GetName() == report.GetMember() })
	if i < 0 {
		return 0, errors.New(report.GetMember() + " does not answer")
	}
	accounts, err := v.client.ExportAccounts(v.ctx, members[i].Endpoint, &ballastv1.ExportAccountsRequest{
		Ledger: report.GetLedger(), LeastIndex: report.GetIndex(), FromLeader: true,
	})
	if err != nil {
		return 0, err
	}
	defer accounts.Close()
	for account, err := range accounts.Rows() {
		if err != nil {
			return 0, err
		}
		if account.GetParent() == "" { // the root holds for those below it
			units += account.GetHeld()
		}
	}
	return units, nil
}
