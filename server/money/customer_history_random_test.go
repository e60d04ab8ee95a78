package money_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// paymentStep does something with charges, refunds, prices or money that goes back.
func (h *history) paymentStep() {
	account, root := pick(h.Rand, h.all), pick(h.Rand, h.roots)
	recent := fmt.Sprint("op-", h.ids-h.IntN(8))
	switch h.IntN(8) {
	case 0:
		h.submit(&ballastv1.Charge{Account: account, Amount: h.amount()})
	case 1:
		hold := h.submit(&ballastv1.Hold{Account: account, Amount: h.amount(), Timeout: int64(time.Hour)})
		h.submit(&ballastv1.Charge{Account: account, Amount: h.amount(), Hold: hold})
	case 2, 3:
		h.submit(&ballastv1.Refund{Charge: recent})
	case 4:
		pack := &ballastv1.CreateGrant{Account: root, Amount: 3 * h.amount(), Price: new(h.amount()), Currency: "JPY"}
		if h.oneIn(2) {
			pack.StartsAt = h.Now.Add(5 * time.Hour).UnixNano()
		}
		h.grants = append(h.grants, h.submit(pack))
	case 5:
		h.submit(&ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: h.lately(h.grants)}})
	case 6:
		h.submit(&ballastv1.Payout{Account: root, Amount: h.amount()})
	default:
		h.submit(&ballastv1.Credit{Account: root, Amount: 4 * h.amount()})
	}
}

func (h *history) anyStep() {
	h.pass()
	pick(h.Rand, []func(){h.plainStep, h.creditStep, h.paymentStep, h.paymentStep})()
}

// expectedRow is what the feed says of a row. Its kind is "other" unless entries share it.
type expectedRow struct {
	date, kind, reference string
	time, amount          int64
	count                 uint32
}

// expectedHistory goes forward through the feed, and moves a row to the top whenever it grows.
func (r *replay) expectedHistory(feed []*ballastv1.Entry, account string, zone *time.Location) (rows []expectedRow) {
	counted := map[string]bool{} // an operation is one charge or refund, however many entries it has
	for _, e := range feed {
		row, ok := r.expectedRow(e, account, zone)
		if !ok {
			continue
		}
		if row.kind == "charge" || row.kind == "refund" {
			if counted[e.GetOperationId()] {
				row.count = 0
			}
			counted[e.GetOperationId()] = true
		}
		at := slices.IndexFunc(rows, func(old expectedRow) bool {
			return row.kind != "other" && old.kind == row.kind && old.date == row.date && old.reference == row.reference
		})
		if at >= 0 {
			row.amount, row.count = row.amount+rows[at].amount, row.count+rows[at].count
			rows = slices.Delete(rows, at, at+1)
		}
		rows = slices.Insert(rows, 0, row)
	}
	for i := range rows {
		if strings.HasPrefix(rows[i].kind, "late") { // the history's kinds do not tell it from others
			rows[i].kind = "other"
		}
	}
	return rows
}

func (r *replay) expectedRow(e *ballastv1.Entry, account string, zone *time.Location) (expectedRow, bool) {
	if slices.Contains(e.GetSpenders(), account) {
		account = e.GetPayer()
	}
	at := cmp.Or(e.GetDueTime(), e.GetLogTime())
	row := expectedRow{date: time.Unix(0, at).In(zone).Format(time.DateOnly), kind: "other", reference: e.GetReference(), time: at, count: 1}
	switch account {
	case e.GetDebitAccount():
		row.amount = -e.GetAmount()
	case e.GetCreditAccount():
		row.amount = e.GetAmount()
	default:
		return row, false
	}
	switch {
	case strings.HasSuffix(e.GetCreditAccount(), "/debits"):
		row.kind, row.reference = "charge", r.referenceOf(e)
	case strings.HasSuffix(e.GetDebitAccount(), "/debits"):
		row.kind, row.reference = "refund", r.referenceOf(e)
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED && e.GetDueTime() == 0:
		row.kind = lateKind(e)
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && e.GetDueTime() == 0 && !strings.HasPrefix(e.GetOperationId(), "op-"):
		row.kind = lateKind(e)
	}
	return row, row.amount != 0 || e.GetUncharged() != 0 || movesMoney(e)
}

// lateKind tells apart the rows of what has expired or was revoked because it came back.
func lateKind(e *ballastv1.Entry) string {
	g := e.GetGrant()
	origin := g.GetOrigin()
	if origin == ballastv1.GrantOrigin_GRANT_ORIGIN_ROLLOVER {
		origin = ballastv1.GrantOrigin_GRANT_ORIGIN_ALLOWANCE
	}
	return fmt.Sprint("late ", e.GetKind(), origin, g.GetValue().GetCurrency())
}

// movesMoney reports whether an entry without credit has sold something, or returned money.
func movesMoney(e *ballastv1.Entry) bool {
	value := e.GetGrant().GetValue()
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED, ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		return value.GetChange() != 0 || value.GetReturned() != 0
	}
	return e.GetChargeback() != nil
}

// compareHistory reads an account's history in pages of a random size. Unless the account is quiet,
// operations go on between the pages.
func (h *history) compareHistory(account string, quiet bool, seen map[string]int) {
	t, zone := h.t, h.zone()
	h.Pass(t, 0)
	feed := exportEntries(t, ballastv1.NewBooksServiceClient(h.Conn), &ballastv1.ExportEntriesRequest{})
	accounts, err := h.Money.GetAccounts(fakes.Context(t), &ballastv1.GetAccountsRequest{Ids: []string{account}})
	if err = cmp.Or(feed.err, err); err != nil {
		t.Fatal(err)
	}
	want := replayFeed(feed.entries).expectedHistory(feed.entries, account, zone)

	q := &ballastv1.ListHistoryRequest{Account: account, Timezone: zone.String(), PageSize: pick(h.Rand, []uint32{1, 2, 3, 7, 20, 1000})}
	rows := h.wholeHistory(t, q, func() {
		if !quiet && h.oneIn(3) {
			h.anyStep()
		}
	})
	var got []expectedRow
	var sum int64
	for _, row := range rows {
		kind := kindOfRow(row)
		seen[kind]++
		if kind != "charge" && kind != "refund" {
			kind = "other"
		} else if row.GetCount() > 1 {
			seen["several in a "+kind]++
		}
		got = append(got, expectedRow{row.GetDate(), kind, row.GetReference(), row.GetTime(), row.GetAmount(), row.GetCount()})
		sum += row.GetAmount()
	}
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("%v: row %d is %v, want %v", q, i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%v: there are %d rows, want %d", q, len(got), len(want))
	}
	if a := accounts.GetAccounts()[0]; a.GetParent() == "" && sum != a.GetPosted() {
		t.Fatalf("%v: the rows add up to %d, and the balance is %d", q, sum, a.GetPosted())
	}
}

// The rows equal a naive replay of the feed, and add up to the balance. BALLAST_REPORT_SEEDS=200
// tries more histories.
func TestRandomHistoriesAddUpInBulk(t *testing.T) {
	long.Sweep(t)
	seeds := uint64(3)
	_, _ = fmt.Sscan(os.Getenv("BALLAST_REPORT_SEEDS"), &seeds)
	seen := map[string]int{}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			old := servertest.NewForOldData(t, format.Version1)
			h := &history{reporting: reportingOf(t, old, sums.Config{}), Rand: rand.New(rand.NewPCG(seed, 48)), t: t, version: format.Version3}
			h.run(300)
			h.RaiseVersion(t, fsm.SupportedVersion)
			for range 400 {
				h.anyStep()
			}
			for _, account := range h.all {
				h.compareHistory(account, h.oneIn(3), seen)
			}
		})
	}
	t.Log("rows:", seen)
	for _, want := range []string{"several in a charge", "several in a refund", "purchase", "gift", "expiry", "transfer", "adjustment"} {
		if seen[want] == 0 && !t.Failed() {
			t.Errorf("no history had a case of: %s", want)
		}
	}
}
