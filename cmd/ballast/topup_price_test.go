package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
)

func (s *session) openTopUp(account string) string {
	s.t.Helper()
	return regexp.MustCompile(`[0-9a-f-]{36}`).FindString(s.run("topup", "list", "--account", account).out)
}

func TestATopUpSellsCredits(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	const sell = "topup policy cy --below 5 --charge 1000 --price 10.00 --currency USD"
	s.do("ledger create shop --asset credits --scale 0", "account create cy --ledger shop")
	s.says("topup policy cy --below 5 --charge 1000 --price 10", "needs a currency", "--currency")
	s.says("topup policy cy --below 5 --charge 1000 --price 0 --currency USD", "more than 0")
	s.says("topup policy cy --below 5 --up-to 1000 --price 10 --currency USD", "needs --charge")
	s.says(sell+" --dry-run", "would be charged 10.00 USD")
	s.do("account suspend cy", sell)
	s.says("each --status suspended --dry-run -- account unfreeze", "cards charged by top-ups", "10.00")
	s.do("account unfreeze cy")
	s.says("topup policy cy", "10.00 USD")

	s.says("topup lease", "not cy")
	s.says("cluster doctor", "no worker has asked")
	s.says("topup lease --priced -o json", `"amount": "1000"`, `"price": "10.00"`, `"currency": "USD"`)
	s.says("cluster doctor", "not no worker has asked")
	id := s.openTopUp("cy")
	s.do("topup policy cy --price 12.00", "topup settle "+id+" succeeded")
	s.says("topup get "+id+" -o csv", "10.00,USD")
	s.says("watch --after 0 --to-newest", "of 1000 (price 10.00 USD) for cy succeeded", "topped up by 1000 (price 12.00 USD)")
	s.says("export entries -", `""price"":""1000"",""currency"":""USD""`)
	s.says("refund "+id, "ballast grant revoke "+id)
	s.says("chargeback "+id+" 4.00 --currency USD", "400")
	s.says("topup policy cy --sum 20/30d", "counts what is credited")
	s.says("topup policy cy --price off", `in "credits", which is not a currency`)
}

func TestOnlyOffEndsAPrice(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 5.00 --charge 55.00 --price 50.00 --count 3/24h")
	s.says("topup policy ann --charge 110.00", "give --price with a new amount")
	s.says("topup policy ann --up-to 110.00", "give --price with a new amount")
	s.do("topup policy ann --payment card-2", "topup policy ann --below 6.00 --charge 55.00 --replace")
	s.says("topup policy ann -o json", `"price": "50.00"`, `"count_cap": 10`)

	for _, removal := range []string{"--price off", "--below 6.00 --charge 20.00 --replace --price off"} {
		s.do("topup policy ann --charge 55.00 --price 50.00")
		s.says("topup policy ann "+removal+" -o json", `"price"`) // among the removed terms
		s.says("topup policy ann -o json", "not price")
	}
	s.says("topup policy ann --price off", "not is not a currency")
}

func TestAHeldBackTopUpHasOneEntry(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 10.00 --charge 50.00 --sum 50.00/30d")
	s.do("topup settle "+s.openTopUp("ann")+" succeeded", "debit ann 41.00", "debit ann 1.00")
	s.says("debit ann 20.00", "insufficient")
	if entries := s.run("export", "entries", "-").out; strings.Count(entries, "top_up_held_back") != 1 {
		t.Errorf("the entries are\n%s", entries)
	}
	s.says("account activity ann", "top-up held back", "waits for the limit on the sum")
	s.says("watch --after 0 --to-newest --kind top_up_held_back", "the top-up for ann waits for the limit on the sum of top-ups until")
	s.says("watch --after 0 --to-newest --kind top_up_held_back -o json", `"held_back":{"obstacle":"sum_cap","until":"`)
}
