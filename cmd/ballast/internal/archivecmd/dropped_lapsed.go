package archivecmd

import (
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/views/activity"
)

// lapseView is a dropped.Lapse in JSON.
type lapseView struct {
	Account      string `json:"account"`
	Ledger       string `json:"ledger"`
	Grant        string `json:"grant"`
	Ended        string `json:"ended"`
	Expired      string `json:"expired"`
	ChargesSince int    `json:"charges_since"`
}

func writeLapses(a *cli.App, lapses []dropped.Lapse) error {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "ledger", Wide: true},
		{Name: "grant"},
		{Name: "ended", Time: true},
		{Name: "expired", Right: true},
		{Name: "charges_since", Right: true},
	}}
	views := []lapseView{}
	for _, lapse := range lapses {
		e := lapse.Entry
		v := lapseView{
			Account: activity.AccountOf(e), Ledger: e.GetLedger(), Grant: e.GetGrant().GetId(), Ended: timetext.Format(lapse.Ended),
			Expired: amount.Format(e.GetAmount(), e.GetScale()), ChargesSince: lapse.Charges,
		}
		views = append(views, v)
		g.Add(v.Account, v.Ledger, v.Grant, v.Ended, v.Expired, fmt.Sprint(v.ChargesSince))
	}
	return a.Write(g, views)
}

// noteLapses names the first accounts that may pay twice.
func noteLapses(a *cli.App, lapses []dropped.Lapse, listAll string) {
	var accounts []string
	for _, lapse := range lapses {
		accounts = append(accounts, activity.AccountOf(lapse.Entry))
	}
	accounts = slices.Compact(accounts)
	if len(accounts) > 0 {
		a.Note("CHECK these accounts, whose credit has expired since the old history's end: %s. If that credit paid for a charge, and a "+
			"caller sends the charge again, the customer pays twice. For the whole list, run: %s", firstOf(accounts), listAll)
	}
}
