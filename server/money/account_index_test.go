package money_test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// listed returns the entries on all pages of a statement, and the error that has ended it.
func (h *history) listed(q fsm.StatementQuery) (list []uint64, _ error) {
	for {
		page, err := h.Fsm.Statement(h.t.Context(), q)
		for i := range page.Entries {
			list = append(list, page.Entries[i].Sequence)
		}
		switch {
		case page.Next == 0:
			return list, err
		case q.Forward:
			q.After = page.Next
		default:
			q.Before = page.Next
		}
	}
}

func involves(e *ballastv1.Entry, account string) bool {
	return e.GetDebitAccount() == account || e.GetCreditAccount() == account || slices.Contains(e.GetSpenders(), account)
}

// randomStatement returns a query, and the entries of the feed that it selects.
func (h *history) randomStatement(feed []*ballastv1.Entry, account string, p *ballastv1.Period) (q fsm.StatementQuery, want []uint64) {
	q = fsm.StatementQuery{Account: []byte(account), From: p.GetFrom(), Until: p.GetUntil(), Forward: h.oneIn(2), Limit: 1 + h.IntN(60)}
	q.Kinds = pick(h.Rand, []fsm.Kinds{fsm.AllKinds, fsm.KindOf(format.EntryCredit), fsm.Kinds(h.Uint64())})
	if h.oneIn(3) {
		q.After = pick(h.Rand, feed).GetSequence()
	}
	for _, e := range feed {
		at := cmp.Or(e.GetDueTime(), e.GetLogTime())
		credited := e.GetCreditAccount() == account || slices.Contains(e.GetSpenders(), account) && e.GetCreditAccount() == e.GetPayer()
		ofKind := q.Kinds>>e.GetKind()&1 != 0 && (q.Kinds&fsm.Incoming == 0 || credited && e.GetAmount() > 0)
		if involves(e, account) && ofKind && e.GetSequence() > q.After && !before(at, p) && !after(at, p) {
			want = append(want, e.GetSequence())
		}
	}
	if !q.Forward {
		slices.Reverse(want)
	}
	return q, want
}

func (h *history) checkWatch(feed []*ballastv1.Entry) {
	accounts, kept := []string{pick(h.Rand, h.all), "nobody", pick(h.Rand, h.all)}, feed[h.Fsm.Beginning().Sequence:]
	kept = kept[h.IntN(len(kept)):]
	w := watch(h.Member, h.t, &ballastv1.WatchRequest{
		AfterSequence: kept[0].GetSequence() - 1, Filter: &ballastv1.WatchFilter{Accounts: accounts},
	})
	var got, want []uint64
	for _, e := range kept {
		if involves(e, accounts[0]) || involves(e, accounts[2]) {
			want = append(want, e.GetSequence())
		}
	}
	for len(want) > 0 && (len(got) == 0 || got[len(got)-1] < want[len(want)-1]) {
		for _, e := range w.next().GetEntries() {
			got = append(got, e.GetSequence())
		}
	}
	if !slices.Equal(got, want) {
		h.t.Fatalf("the watch of %v has %v, want %v", accounts, got, want)
	}
}

// answers asks the questions of a seed, and returns the answers and errors as text. It compares
// statements and a watch with the feed.
func (h *history) answers(feed []*ballastv1.Entry, seed uint64) (answers []string) {
	h.Rand = rand.New(rand.NewPCG(seed, 1))
	ctx, r := fakes.Context(h.t), replayFeed(feed)
	note := func(answer any, err error) { answers = append(answers, fmt.Sprint(answer, err)) }
	for round := range 30 {
		account, p := pick(h.Rand, append([]string{"@usd/debits", "@usd/credits"}, h.all...)), h.period(r, time.UTC)
		if round == 0 { // all that is kept, so that some codes lie in expired entries
			p = &ballastv1.Period{From: h.Fsm.Beginning().Time + 1}
		}
		if round%5 == 0 {
			report, err := merged(h.reports.ExportReport(ctx, &ballastv1.ExportReportRequest{Ledger: "usd", Period: p, IncludeChildren: true}))
			note([]any{report.GetAccounts(), report.GetTotals()}, err)
			revenue, err := merged(h.revenue.ExportRevenue(ctx, &ballastv1.ExportRevenueRequest{Ledger: "usd", Period: p}))
			revenue.Head = nil
			note(revenue, err)
		}
		q, want := h.randomStatement(feed, account, p)
		got, err := h.listed(q)
		note(got, err)
		if !errors.Is(err, fsm.ErrExpired) && (err != nil || !slices.Equal(got, want)) {
			h.t.Fatalf("%s, %+v: %v, %v, want %v", account, q, got, err, want)
		}
		past, err := h.Fsm.BalanceAt(ctx, q.Account, p.GetUntil())
		note([]any{past.Posted, past.Restricted, past.LastSequence}, err)
		_, usage, err := h.store.Usage(ctx, account, sums.Period{From: q.From, Until: q.Until, ByEvent: h.oneIn(4)})
		note(usage, err)
	}
	h.checkWatch(feed)
	return answers
}

// Random histories give the same answers without summaries, with them, and with damaged summaries,
// also after a retention has cut the history. BALLAST_REPORT_SEEDS=200 tries more histories.
func TestSummariesChangeNoAnswerInBulk(t *testing.T) {
	long.Sweep(t)
	seeds := uint64(3)
	_, _ = fmt.Sscan(os.Getenv("BALLAST_REPORT_SEEDS"), &seeds)
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			cfg := sums.Config{SummaryEntries: 5 + seed%5, MergeFiles: 2}
			h := &history{reporting: newReporting(t, cfg), Rand: rand.New(rand.NewPCG(seed, 48)), t: t, version: fsm.SupportedVersion}
			h.run(600)
			h.Pass(t, 8*24*time.Hour) // beyond the id window
			feed := exportEntries(t, ballastv1.NewBooksServiceClient(h.Conn), &ballastv1.ExportEntriesRequest{}).entries
			want := h.answers(feed, seed)
			same := func(state string) {
				for i, got := range h.answers(feed, seed) {
					if got != want[i] {
						t.Fatalf("%s, answer %d:\n got %s\nwant %s", state, i, got, want[i])
					}
				}
			}
			h.summarize(t)
			same("with summaries")
			h.damage()
			same("with damaged summaries")
			h.summarize(t)

			h.retain(t, h.Now.Sub(time.Unix(0, feed[len(feed)/3].GetLogTime())))
			want = h.answers(feed, seed) // with summaries from before the cut
			h.reporting = reportingOf(t, h.Member, cfg)
			same("cut, without summaries")
			h.summarize(t)
			same("cut, with summaries")
			expired := h.Fsm.Beginning().Sequence
			if oldest := filepath.Base(h.summaries()[0]); expired == 0 || oldest < fmt.Sprintf("%020d", expired+1) {
				t.Errorf("entry %d has expired, and the oldest summary is %s", expired, oldest)
			}
			h.damage()
			same("cut, with damaged summaries")
		})
	}
}

func TestAMergeWaitsForRoom(t *testing.T) {
	disk := resources.DiskState{Low: 100, Free: 300}
	r := newReporting(t, sums.Config{SummaryEntries: 8, MergeFiles: 2, Disk: func(string) resources.DiskState { return disk }})
	r.Open(t, "alice")
	r.metered(t, 61)
	r.summarize(t)
	if len(r.summaries()) != 4 {
		t.Errorf("without room for a merge: %v", r.summaries())
	}
	disk.Free = 1 << 20
	r.summarize(t)
	if len(r.summaries()) != 1 {
		t.Errorf("with room for a merge: %v", r.summaries())
	}
	err := os.Remove(r.summaries()[0])
	r.summarize(t)
	if err != nil || len(r.summaries()) != 1 {
		t.Errorf("after the merged file was removed: %v, %v", r.summaries(), err)
	}
}

func TestSummariesOfAnotherHistoryOrFormatAreReplaced(t *testing.T) {
	cfg := sums.Config{SummaryEntries: 20}
	ours, theirs := newReporting(t, cfg), newReporting(t, cfg)
	ours.Open(t, "alice", "bob")
	ours.metered(t, 20)
	theirs.Open(t, "bob", "alice")
	theirs.metered(t, 20)
	theirs.summarize(t)
	dir := filepath.Join(ours.Dir, "derived", "sums")
	err := os.Rename(filepath.Dir(theirs.summaries()[0]), dir)
	if err = errors.Join(err, os.WriteFile(filepath.Join(dir, "00000000000000000001.sums"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	ours.summarize(t)
	page, err := ours.Fsm.Statement(t.Context(), fsm.StatementQuery{Account: []byte("alice"), Forward: true, Limit: 100})
	if err != nil || len(page.Entries) != 22 || len(ours.summaries()) != 1 {
		t.Errorf("%d entries, %v, and the files %v", len(page.Entries), err, ours.summaries())
	}
}

// A summary was written while the hold was still there. Another member may have no summary.
func TestACodeInASummaryExpiresWithItsHold(t *testing.T) {
	r := newReporting(t, sums.Config{SummaryEntries: 1})
	r.Open(t, "alice", "bob")
	hold := fakes.Op("hold", &ballastv1.Hold{Account: "bob", Amount: 5, Timeout: int64(20 * 24 * time.Hour)})
	hold.Code = 7
	r.Submit(t, "APPLIED APPLIED", fakes.Credit("bob's", "bob", 5), hold)
	r.metered(t, 30)
	r.Now = r.Now.Add(8 * 24 * time.Hour) // beyond the id window
	r.Submit(t, "APPLIED", r.Stamped(fakes.Op("capture", &ballastv1.CaptureHold{Hold: "hold"})))
	r.summarize(t)
	r.retain(t, 24*time.Hour)
	got := r.mustUsage(t, &ballastv1.GetUsageRequest{Account: "bob", Period: &ballastv1.Period{From: r.Now.UnixNano()}})
	if got.GetCodes()[0].GetCode() != 0 || got.GetUnknownCodes() != 1 {
		t.Errorf("the capture counts as %v", got)
	}
}

func TestAReportCountsNothingTwiceIfItMeetsDamageHalfway(t *testing.T) {
	r := newReporting(t, sums.Config{SummaryEntries: 20})
	r.Open(t, "alice")
	r.metered(t, 20)
	q := &ballastv1.ExportReportRequest{Ledger: "usd", IncludeSystem: true}
	want := r.mustReport(t, q)
	for tenth := range 10 {
		r.summarize(t)
		b, err := os.ReadFile(r.summaries()[0])
		if err == nil {
			b[len(b)*tenth/10] ^= 1
			err = os.WriteFile(r.summaries()[0], b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		wantSame(t, q, r.mustReport(t, q), want)
	}
}

// After the period, alice disputes her pack, and bob buys packs in two currencies.
func TestRevenueUndoesLaterEntriesFromSummaries(t *testing.T) {
	r := newSelling(t, sums.Config{SummaryEntries: 20}, 10000, 8000)
	r.Submit(t, "APPLIED", fakes.Op("bob", &ballastv1.CreateAccount{Account: "bob", Ledger: "usd"}))
	p := &ballastv1.Period{Until: r.Now.Add(time.Hour).UnixNano()}
	r.Pass(t, revenueDay)
	pack := func(currency string) *ballastv1.Operation {
		return fakes.Op(currency, &ballastv1.CreateGrant{Account: "bob", Amount: 100, Price: new(int64(90)), Currency: currency})
	}
	r.metered(t, 20) // the next entries lie in the second summary, which is wholly after the period
	applied(r.Member, t, fakes.Debit("use", "alice", 5000), chargeBack("dispute", "pack"), pack("EUR"), pack("JPY"))
	for i := range 20 {
		applied(r.Member, t, fakes.Credit(fmt.Sprint("more-", i), "bob", 1))
	}
	r.summarize(t)
	r.wantRevenueOf(t, p, &ballastv1.Revenue{Sold: 8000, Closing: 8000})
}

// retain lets the history expire that is older than a duration.
func (r *reporting) retain(t *testing.T, d time.Duration) {
	t.Helper()
	settings := &ballastv1.Settings{JournalRetentionTime: durationpb.New(d)}
	if _, err := r.Operator.SetSettings(fakes.Context(t), &ballastv1.SetSettingsRequest{Settings: settings}); err != nil {
		t.Fatal(err)
	}
	r.Terms.Step(fakes.Context(t), time.Now().Add(time.Hour))
}
