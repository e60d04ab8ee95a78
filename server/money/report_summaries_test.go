package money_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/resources"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func (r *reporting) summaries() []string {
	files, _ := filepath.Glob(filepath.Join(r.Dir, "derived", "sums", "*"))
	return files
}

// metered funds alice, and debits 1 from her in each of n seconds.
func (r *reporting) metered(t *testing.T, n int) {
	t.Helper()
	r.Submit(t, "APPLIED", fakes.Credit("funds", "alice", 1000))
	for i := range n {
		r.Now = r.Now.Add(time.Second)
		r.Submit(t, "APPLIED", fakes.Debit(fmt.Sprint("call-", i), "alice", 1))
	}
}

func TestADamagedSummaryIsWrittenAgain(t *testing.T) {
	t.Parallel()
	r := newReporting(t, sums.Config{SummaryEntries: 20})
	r.Open(t, "alice")
	r.metered(t, 60)
	r.summarize(t)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { r.store.Run(ctx) })
	oldest := filepath.Join(r.Dir, "derived", "sums", "00000000000000000001-00000000000000000020.summary")
	var whole []byte
	fakes.Eventually(t, "the summaries are written", func() bool { whole, _ = os.ReadFile(oldest); return whole != nil })

	if err := os.WriteFile(oldest, make([]byte, len(whole)), 0o600); err != nil {
		t.Fatal(err)
	}
	q := &ballastv1.GetUsageRequest{Account: "alice"}
	fakes.Eventually(t, "it is written again", func() bool {
		wantSame(t, q, r.mustUsage(t, q).GetSums(), &ballastv1.Sums{PaidIn: 1000, Used: 60, Closing: 940})
		again, _ := os.ReadFile(oldest)
		return bytes.Equal(again, whole)
	})
}

func TestUsageNeedsNoSummaries(t *testing.T) {
	r := newReporting(t, sums.Config{SummaryEntries: 20})
	r.Open(t, "alice")
	r.metered(t, 60)
	if err := os.WriteFile(filepath.Join(r.Dir, "derived", "sums"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := r.store.Summarize(t.Context(), false); err == nil {
		t.Error("summaries were written below a file")
	}
	q := &ballastv1.GetUsageRequest{Account: "alice"}
	wantSame(t, q, r.mustUsage(t, q).GetSums(), &ballastv1.Sums{PaidIn: 1000, Used: 60, Closing: 940})
}

// When history expires, its summaries go too, and a capture whose hold has gone says that its code
// is unknown.
func TestSummariesAndCodesExpire(t *testing.T) {
	r := newReporting(t, sums.Config{SummaryEntries: 20})
	r.Open(t, "alice", "bob")
	hold := fakes.Op("hold", &ballastv1.Hold{Account: "bob", Amount: 5, Timeout: int64(20 * 24 * time.Hour)})
	hold.Code = 7
	r.Submit(t, "APPLIED APPLIED", fakes.Credit("bob's", "bob", 5), hold)
	r.metered(t, 60)
	r.summarize(t)
	before := len(r.summaries())
	r.Now = r.Now.Add(8 * 24 * time.Hour) // beyond the id window
	r.Submit(t, "APPLIED", r.Stamped(fakes.Op("capture", &ballastv1.CaptureHold{Hold: "hold"})))
	p := &ballastv1.Period{From: r.Now.UnixNano()}
	check := func(code uint32, unknown uint64) {
		t.Helper()
		want := &ballastv1.ReportTotals{Codes: []*ballastv1.CodeSums{{Code: code, Sums: &ballastv1.Sums{Used: 5}}}, UnknownCodes: unknown}
		u := r.mustUsage(t, &ballastv1.GetUsageRequest{Account: "bob", Period: p})
		wantSame(t, p, &ballastv1.ReportTotals{Codes: u.GetCodes(), UnknownCodes: u.GetUnknownCodes()}, want)
		all := r.mustReport(t, &ballastv1.ExportReportRequest{Ledger: "usd", Period: p}).GetTotals()
		wantSame(t, p, &ballastv1.ReportTotals{Codes: all.GetCodes(), UnknownCodes: all.GetUnknownCodes()}, want)
	}
	check(7, 0)

	settings := &ballastv1.Settings{JournalRetentionTime: durationpb.New(24 * time.Hour)}
	if _, err := r.Operator.SetSettings(fakes.Context(t), &ballastv1.SetSettingsRequest{Settings: settings}); err != nil {
		t.Fatal(err)
	}
	r.Terms.Step(fakes.Context(t), time.Now().Add(time.Hour))
	check(0, 1)
	if r.summarize(t); before != 3 || len(r.summaries()) != 0 {
		t.Errorf("%d summaries before entry %d expired, and then %v", before, r.Fsm.Beginning().Sequence, r.summaries())
	}
}

func TestSumsHaveTheNamesOfCodes(t *testing.T) {
	r := newReporting(t, sums.Config{})
	r.Open(t, "alice")
	credit := fakes.Credit("pack", "alice", 5)
	credit.Code = 101
	r.Submit(t, "APPLIED", credit)
	naming := &ballastv1.NameCodeRequest{Ledger: "usd", Code: 101, Name: "pack"}
	if _, err := ballastv1.NewCodeServiceClient(r.Conn).NameCode(fakes.Context(t), naming); err != nil {
		t.Fatal(err)
	}
	want := &ballastv1.CodeSums{Code: 101, CodeName: "pack", Sums: &ballastv1.Sums{PaidIn: 5}}
	wantSame(t, nil, r.mustUsage(t, &ballastv1.GetUsageRequest{Account: "alice"}).GetDays()[0].GetCodes()[0], want)
	wantSame(t, nil, r.mustReport(t, &ballastv1.ExportReportRequest{Ledger: "usd"}).GetTotals().GetCodes()[0], want)
}

// damageJournal flips a bit in the middle of the third segment.
func (r *reporting) damageJournal(t *testing.T) {
	t.Helper()
	segments, _ := filepath.Glob(filepath.Join(r.Dir, "journal", "*.journal"))
	b, err := os.ReadFile(segments[2])
	if err == nil {
		b[len(b)/2] ^= 1
		err = os.WriteFile(segments[2], b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// history returns each entry of the journal.
func (r *reporting) history(t *testing.T) [][]byte {
	t.Helper()
	var history [][]byte
	for after := range r.Fsm.JournalEnd().Sequence {
		entry, err := r.Fsm.ReadJournal(after, 1)
		if err != nil {
			t.Fatal(err)
		}
		history = append(history, entry)
	}
	return history
}

// fill fills a hole, or its last part.
func (r *reporting) fill(t *testing.T, hole journal.Hole, history [][]byte) {
	t.Helper()
	filler, err := r.Fsm.FillJournal(hole)
	if err != nil {
		t.Fatal(err)
	}
	missing := bytes.Join(history[hole.After.Sequence:hole.Until.Sequence], nil)
	if err := errors.Join(filler.Write(missing), filler.Commit(), filler.Close()); err != nil {
		t.Fatal(err)
	}
}

// A new member summarises its history when that has arrived, and does not wait for more writes.
func TestSummariesFollowAFilledHole(t *testing.T) {
	t.Parallel()
	r := newReporting(t, sums.Config{SummaryEntries: 20})
	r.Open(t, "alice")
	r.metered(t, 60)
	history := r.history(t)
	r.damageJournal(t)
	if _, _, err := r.Fsm.JournalScrub().Next(t.Context()); len(r.Fsm.JournalHoles()) != 1 {
		t.Fatalf("the scrub has made no hole: %v", err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { r.store.Run(ctx) })
	fakes.Eventually(t, "the summaries beside the hole are written", func() bool { return len(r.summaries()) == 2 })

	r.fill(t, r.Fsm.JournalHoles()[0], history)
	fakes.Eventually(t, "the third summary is written", func() bool { return len(r.summaries()) == 3 })
}

// An operator may bring back only the last part of a hole, which leaves as many holes as before.
func TestSummariesFollowAShortenedHole(t *testing.T) {
	t.Parallel()
	r := newReporting(t, sums.Config{SummaryEntries: 1, MergeFiles: 100})
	r.Open(t, "alice")
	r.metered(t, 60)
	history := r.history(t)
	r.damageJournal(t)
	if _, _, err := r.Fsm.JournalScrub().Next(t.Context()); len(r.Fsm.JournalHoles()) != 1 {
		t.Fatalf("the scrub has made no hole: %v", err)
	}
	hole := r.Fsm.JournalHoles()[0]
	beside := len(history) - int(hole.Entries())
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { r.store.Run(ctx) })
	fakes.Eventually(t, "the summaries beside the hole are written", func() bool { return len(r.summaries()) == beside })

	filler, err := r.Fsm.FillJournal(hole)
	if err != nil {
		t.Fatal(err)
	}
	if err := filler.Write(history[hole.After.Sequence]); err != nil {
		t.Fatal(err)
	}
	hole.After = filler.At() // leave out the first entry
	if err := errors.Join(filler.Discard(), filler.Close()); err != nil {
		t.Fatal(err)
	}
	r.fill(t, hole, history)
	fakes.Eventually(t, "all summaries but one are written", func() bool { return len(r.summaries()) == len(history)-1 })
}

// A member that lacks a part of the journal refuses what needs it before the answer begins, and
// answers the rest.
func TestSumsNeverLeaveOutAHole(t *testing.T) {
	r, ctx := newReporting(t, sums.Config{}), fakes.Context(t)
	r.Open(t, "alice")
	r.metered(t, 60)
	r.damageJournal(t)
	all := &ballastv1.ExportReportRequest{Ledger: "usd"}
	_, err := merged(r.reports.ExportReport(ctx, all))
	servertest.WantFailure(t, err, codes.Unavailable)
	if _, _, err := r.Fsm.JournalScrub().Next(ctx); len(r.Fsm.JournalHoles()) != 1 {
		t.Fatalf("the scrub has made no hole: %v", err)
	}

	for _, q := range []*ballastv1.ExportReportRequest{all, {Ledger: "usd", Accounts: []string{"alice"}}} {
		got, err := merged(r.reports.ExportReport(ctx, q))
		if servertest.WantFailure(t, err, codes.Unavailable, "ask another member"); got.GetHead() != nil {
			t.Errorf("the report began: %v", got)
		}
	}
	_, err = r.reports.GetUsage(ctx, &ballastv1.GetUsageRequest{Account: "alice"})
	servertest.WantFailure(t, err, codes.Unavailable, "ask another member")
	recent := &ballastv1.ExportReportRequest{Ledger: "usd", Period: &ballastv1.Period{From: r.Now.Add(-9 * time.Second).UnixNano()}}
	wantSame(t, recent, r.mustReport(t, recent).GetTotals().GetSums(), &ballastv1.Sums{Opening: 950, Used: 10, Closing: 940})
}

// Writes stop when the disk is low, so summaries give up their room before that.
func TestSummariesLeaveTheDiskToWrites(t *testing.T) {
	t.Parallel()
	var free atomic.Uint64
	var once sync.Once
	r := newReporting(t, sums.Config{SummaryEntries: 20, Disk: func(string) resources.DiskState {
		defer once.Do(func() { free.Store(199) }) // the first summary takes the last spare byte
		return resources.DiskState{Low: 100, Free: free.Load()}
	}})
	r.Open(t, "alice")
	r.metered(t, 60)
	free.Store(200)
	err := r.store.Summarize(t.Context(), false)
	if err == nil || len(r.summaries()) != 1 {
		t.Fatalf("there was room for one summary, and these were written: %v, %v", r.summaries(), err)
	}

	folder, volume := filepath.Dir(r.summaries()[0]), filepath.Join(t.TempDir(), "sums")
	if err := errors.Join(os.Rename(folder, volume), os.Symlink(volume, folder)); err != nil {
		t.Fatal(err)
	}
	free.Store(149)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { r.store.Run(ctx) })
	fakes.Eventually(t, "the summaries are removed", func() bool { return len(r.summaries()) == 0 })
	q := &ballastv1.GetUsageRequest{Account: "alice"}
	wantSame(t, q, r.mustUsage(t, q).GetSums(), &ballastv1.Sums{PaidIn: 1000, Used: 60, Closing: 940})
	free.Store(200)
	fakes.Eventually(t, "they are written again", func() bool { return len(r.summaries()) == 3 })
	if _, err := os.Readlink(folder); err != nil {
		t.Errorf("the link to their volume is gone: %v", err)
	}
}
