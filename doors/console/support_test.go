package console_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

func TestAnEntryIsFoundAsThePagesWriteIt(t *testing.T) {
	s := open(t)
	s.customer("ann")
	for _, query := range []string{"entry+%233", "Entry+3", "%23+3"} {
		s.read("?typed=&q="+query, "1 entry, marked below")
	}
}

func TestKeysHaveTheirNamesAndTheirCustomersDebt(t *testing.T) {
	s := open(t)
	s.customer("ann")
	run := client.WithReference("run")
	s.do(client.NewCreateChildAccount("key", "ann", client.WithLabels(map[string]string{"name": "Staging"})),
		client.NewDebit("ann", 1_00, run), client.NewCharge("key", 150_00, run))
	s.read("?q=ann&per=child", "for Staging (key)", "Net Staging (key) 150.00")
	s.read("?q=run", "Staging (key)")
	s.read("?q=key", "ann is in debt")
}

func TestTheCardOfTopUpsSaysWhatHoldsThemBack(t *testing.T) {
	s := open(t)
	once := cardPolicy
	once.MaxCount = 1
	for _, account := range []string{"stolen", "debtor", "capped", "suspended"} {
		s.customer(account)
	}
	s.do(client.NewSetTopUpPolicy("stolen", cardPolicy))
	s.do(client.NewSettleTopUp(s.openTopUp("stolen"), client.Settlement{Outcome: declined.Outcome, Final: true, Reason: "stolen_card"}),
		client.NewRemoveTopUpPolicy("stolen"))
	s.read("?q=stolen", "Do not pass this reason on", "Next try: when the top-ups are switched on with another card.")

	s.do(client.NewCharge("debtor", 600_00), client.NewSetTopUpPolicy("debtor", cardPolicy), client.NewCharge("debtor", 1_00))
	s.read("?q=debtor", "The debt is too large for the card 501.00", "If a charge was wrong, refund it", "!top-up-held-back")

	s.do(client.NewSetTopUpPolicy("capped", once))
	s.do(client.NewSettleTopUp(s.openTopUp("capped"), paidTopUp), client.NewDebit("capped", 1_00),
		client.NewSetCaps("capped", client.Caps{Calendar: []client.CalendarCap{{Period: client.Total, Limit: 1_00}}}),
		client.NewDebit("capped", 1_00))
	s.read("?q=capped", "Top-up limit reached", "Budget used up", "!top-up-held-back")

	s.do(client.NewSetFrozen("suspended", client.Suspended), client.NewSetTopUpPolicy("suspended", cardPolicy))
	s.read("?q=suspended", "Next try: when the suspension ends.", "!unfrozen", "!limit reached", "!used up")
}

func TestARankingSaysWhatItsRowsLeaveOut(t *testing.T) {
	s := open(t)
	for id, spent := range map[string]int64{"ann": 7_00, "bob": 3_00} {
		s.customer(id)
		s.do(client.NewDebit(id, spent))
	}
	s.read("?top=1", "spent 10.00 USD , of which 3.00 by customers who are not listed")
	s.read("?top=2", "spent 10.00 USD", "!not listed")
}

func TestAMistypedZoneIsNamed(t *testing.T) {
	s := open(t)
	s.customer("ann")
	for typed, zone := range map[string]string{"europe/berlin": "Europe/Berlin", "AMERICA/NEW_YORK": "America/New_York", "utc": "UTC"} {
		s.read("books?zone="+typed, "Closing balance", "Times in "+zone)
	}
	s.read("?q=ann&zone=Europe/Berln", `There is no time zone "Europe/Berln"`)
}

func TestEachJournalHasItsOwnFileName(t *testing.T) {
	s := open(t)
	month := time.Now().UTC().Format("2006-01")
	for _, file := range []string{"journal.csv", "journal-rounded.csv"} {
		_, header := s.see(200, "GET", "/console/"+file+"?at="+month)
		if got := header.Get("Content-Disposition"); !strings.Contains(got, "usd-"+month+"-"+file) {
			t.Errorf("%s is sent as %s", file, got)
		}
	}
}

// Without its year, the end of a grant that lasts a year would read as the day of its purchase.
func TestTheEndOfAGrantHasItsYear(t *testing.T) {
	s := open(t)
	s.customer("ann")
	end := time.Now().Add(time.Hour).UTC()
	s.do(client.NewCreateGrant("ann", 400, client.GrantTerms{Expires: client.Expiry{At: end}}))
	s.read("?q=ann", "until "+end.Format("2 Jan 2006, 15:04"))
}
