package money_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// reportZones have offsets of 30 and 45 minutes, and changes of the clocks by half an hour and at
// midnight. A history begins in March and lasts until these have happened.
var reportZones = []string{
	"UTC", "Europe/Berlin", "Asia/Kathmandu", "America/St_Johns", "Australia/Lord_Howe", "Pacific/Chatham", "America/Havana",
	"America/Santiago", "Pacific/Kiritimati",
}

// history submits random operations. Many are refused, which does no harm.
type history struct {
	*reporting
	*rand.Rand
	t      *testing.T
	ids    int
	began  time.Time
	roots  []string
	all    []string // with children
	holds  []string
	grants []string
	// version is the cluster version of all but the first entries.
	version uint32
}

func pick[T any](r *rand.Rand, list []T) (v T) {
	if len(list) == 0 {
		return v
	}
	return list[r.IntN(len(list))]
}

func (h *history) oneIn(n int) bool { return h.IntN(n) == 0 }

func (h *history) amount() int64 { return 1 + h.Int64N(100) }

// lately returns one of the newest ids.
func (h *history) lately(ids []string) string {
	return pick(h.Rand, append([]string{"none"}, ids[max(0, len(ids)-4):]...))
}

func (h *history) submit(kind any) (id string) {
	h.ids++
	op := h.Stamped(fakes.Op(fmt.Sprint("op-", h.ids), kind))
	if h.oneIn(2) {
		op.Code = pick(h.Rand, []uint32{1, 2, 1<<32 - 1})
	}
	if h.ids%3 != 0 {
		op.Reference = fmt.Sprint("machine-", h.ids%5)
	}
	if h.oneIn(3) { // mostly late usage, but also before the account was opened, and in the future
		op.EventTime = h.Now.Add(time.Duration(h.Int64N(int64(12*24*time.Hour))) - 10*24*time.Hour).UnixNano()
	}
	if h.Fsm.ClusterVersion() < feature.OldestServed {
		op.Restored = true // the oldest proposals cannot carry the facts for guards
	}
	if _, err := h.Money.Submit(fakes.Context(h.t), &ballastv1.SubmitRequest{Operations: []*ballastv1.Operation{op}}); err != nil {
		h.t.Fatalf("%v: %v", op, err)
	}
	return op.GetId()
}

// reverse reverses an amount of an entry, or with 0 all of it. The money service cannot write the
// reversals of cluster versions before 4, so this goes straight to the state machine.
func (h *history) reverse(sequence uint64, amount int64, inParts bool) {
	e, err := h.Fsm.Entry(sequence)
	if err != nil {
		h.t.Fatal(err)
	}
	h.ids++
	op := format.Operation{
		Kind: format.KindReverse, ID: fmt.Append(nil, "op-", h.ids), Attempt: 1, IssuedAt: h.Now.UnixNano(),
		Entry: sequence, Amount: amount, Original: format.OriginalOf(&e),
	}
	if inParts {
		op.Terms = &format.Terms{InParts: true}
	}
	if h.Fsm.ClusterVersion() >= format.Version3 {
		source := format.SourceOf(&e)
		if h.Fsm.ClusterVersion() < format.Version4 {
			source.CountedCode = 0
		}
		op.OwnFacts().Source = source
	}
	follow(h.Member, h.t, op)
}

func (h *history) open(account, name string) {
	h.submit(&ballastv1.CreateAccount{Account: account, Ledger: name, Floor: -h.Int64N(2) * 150})
	h.roots, h.all = append(h.roots, account), append(h.all, account)
}

// plainStep does something that cluster version 1 has.
func (h *history) plainStep() {
	account, root := pick(h.Rand, h.all), pick(h.Rand, h.roots)
	switch h.IntN(12) {
	case 0:
		h.submit(&ballastv1.Credit{Account: root, Amount: 2 * h.amount()})
	case 1, 2:
		h.submit(&ballastv1.Debit{Account: account, Amount: h.amount()})
	case 3:
		h.submit(&ballastv1.TransferUpTo{DebitAccount: account, Amount: h.amount()})
	case 4, 5:
		timeout := int64(pick(h.Rand, []time.Duration{time.Hour, 72 * time.Hour}))
		h.holds = append(h.holds, h.submit(&ballastv1.Hold{Account: account, Amount: h.amount(), Timeout: timeout, InParts: h.oneIn(2)}))
	case 6, 7:
		h.submit(&ballastv1.CaptureHold{Hold: h.lately(h.holds), Amount: partOrAll(h.Int64N(20))})
	case 8:
		h.submit(pick(h.Rand, []any{
			&ballastv1.VoidHold{Hold: h.lately(h.holds)}, &ballastv1.ExtendHold{Hold: h.lately(h.holds), Timeout: int64(96 * time.Hour)},
		}))
	case 9, 10:
		h.reverse(h.Fsm.Head().Sequence-h.Uint64N(min(8, h.Fsm.Head().Sequence)), 0, false)
	default:
		h.settleTopUps()
	}
}

func (h *history) settleTopUps() {
	leased, err := h.Money.LeaseTopUps(fakes.Context(h.t), &ballastv1.LeaseTopUpsRequest{Limit: 10, Timeout: int64(time.Minute)})
	if err != nil {
		h.t.Fatal(err)
	}
	for _, top := range leased.GetTopUps() {
		h.submit(&ballastv1.SettleTopUp{TopUp: top.GetId(), Lease: top.GetLease(), Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED})
	}
}

// creditStep does something with grants, overruns or children.
func (h *history) creditStep() {
	account, root, other := pick(h.Rand, h.all), pick(h.Rand, h.roots), pick(h.Rand, h.roots)
	switch h.IntN(12) {
	case 0, 1:
		lifetime := int64(pick(h.Rand, []time.Duration{0, time.Hour, 50 * time.Hour}))
		h.grants = append(h.grants, h.submit(&ballastv1.CreateGrant{Account: root, Amount: h.amount(), ExpiresIn: lifetime, Free: !h.oneIn(3)}))
	case 2:
		h.submit(&ballastv1.RevokeGrant{Grant: h.lately(h.grants)})
	case 3:
		h.submit(&ballastv1.SetAllowance{
			Account: root, Amount: h.amount(), Every: "day", Timezone: pick(h.Rand, reportZones), Rollover: h.Int64N(3) * 60, Free: h.oneIn(2),
			Times: uint32(h.IntN(6)), Now: h.oneIn(2),
		})
	case 4:
		h.submit(&ballastv1.SetLimits{Account: root, DebtLimit: new(int64(300))})
		h.submit(&ballastv1.Debit{Account: account, Amount: 3 * h.amount(), Overrun: true})
	case 5:
		h.submit(&ballastv1.CaptureHold{Hold: h.lately(h.holds), Amount: new(50 + h.amount()), Overrun: true})
	case 6:
		h.submit(&ballastv1.CaptureHold{Hold: h.lately(h.holds), CreditAccount: root, Amount: new(h.amount()), Overrun: true, SpendGrants: true})
	case 7, 8:
		if account != root {
			h.submit(&ballastv1.Transfer{DebitAccount: account, CreditAccount: root, Amount: h.amount(), SpendGrants: h.oneIn(2)})
		}
	case 9, 10:
		h.reverse(h.Fsm.Head().Sequence-h.Uint64N(12), h.Int64N(30), true)
	default:
		policy := topUpPolicy(root)
		if policy.ExpiresIn = h.Int64N(2) * int64(48*time.Hour); other != root && policy.GetExpiresIn() == 0 {
			policy.SourceAccount = other
		}
		h.submit(policy)
	}
}

// pass lets time pass, sometimes to exactly midnight, and sometimes so long that entries are late.
func (h *history) pass() {
	switch h.IntN(40) {
	case 0:
		h.Now = h.midnight(h.Now.Add(30 * time.Hour))
	case 1:
		h.Now = h.Now.Add(time.Duration(h.Int64N(int64(70 * time.Hour))))
	default:
		h.Now = h.Now.Add(time.Duration(h.Int64N(int64(20 * time.Minute))))
	}
}

func (h *history) zone() *time.Location {
	zone, err := time.LoadLocation(pick(h.Rand, reportZones))
	if err != nil {
		h.t.Fatal(err)
	}
	return zone
}

func (h *history) midnight(t time.Time) time.Time {
	t = t.In(h.zone())
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
}

// period returns a period whose ends are often the very instant of an entry.
func (h *history) period(r *replay, zone *time.Location) *ballastv1.Period {
	p := &ballastv1.Period{Timezone: zone.String(), By: ballastv1.TimeBasis(h.IntN(3))}
	end := func() int64 {
		at := pick(h.Rand, r.lines).at(p)
		return pick(h.Rand, []int64{0, at, at, at + 1, h.midnight(time.Unix(0, at)).UnixNano(), h.began.UnixNano() - 1})
	}
	if p.From, p.Until = end(), end(); p.GetUntil() != 0 && p.GetUntil() < p.GetFrom() {
		p.From, p.Until = p.GetUntil(), p.GetFrom()
	}
	return p
}

func (h *history) run(steps int) {
	h.Now = time.Date(2027, time.March, 8, 0, 0, 0, 0, time.UTC)
	h.began = h.Now
	for _, name := range []string{"usd", "eur"} {
		h.submit(&ballastv1.CreateLedger{Name: name, Asset: name, Scale: 2})
		h.open("first-"+name, name)
		h.open("second-"+name, name)
	}
	h.submit(topUpPolicy("first-usd"))
	for i := range steps {
		switch h.pass(); {
		case i == steps/8: // the entries so far are as 0.1.0 and 0.2.0 write them
			h.RaiseVersion(h.t, h.version)
			for _, family := range [][2]string{{"team", "first-usd"}, {"key-1", "team"}, {"key-2", "team"}, {"key-3", "first-usd"}} {
				h.submit(&ballastv1.CreateAccount{Account: family[0], Parent: family[1]})
				h.all = append(h.all, family[0])
			}
		case i == steps/2: // a paid allowance becomes a free one, and so does its rollover
			h.open("plan", "usd")
			h.submit(&ballastv1.SetAllowance{Account: "plan", Amount: 5000, Every: "day", Rollover: 20000})
			h.submit(&ballastv1.SetAllowance{Account: "plan", Amount: 5000, Every: "day", Rollover: 20000, Free: true})
		case i%(steps/3) == steps/4:
			h.open(fmt.Sprint("late-", i), "usd")
		case i > steps/8 && h.oneIn(2):
			h.creditStep()
		default:
			h.plainStep()
		}
	}
}

// compare asks random questions, and compares the answers with the replay's.
func (h *history) compare(r *replay, rounds int) {
	t := h.t
	for range rounds {
		zone := h.zone()
		p := h.period(r, zone)
		q := &ballastv1.ExportReportRequest{
			Ledger: pick(h.Rand, []string{"usd", "usd", "eur"}), Period: p,
			IncludeSystem: h.oneIn(2), IncludeChildren: h.oneIn(2), ByDay: h.oneIn(2), TotalsOnly: h.oneIn(8),
		}
		wantSame(t, q, h.mustReport(t, q), r.report(q, zone))
		for _, a := range r.accounts {
			if a.ledger == q.GetLedger() && h.oneIn(2) {
				q.Accounts = slices.Insert(q.Accounts, 0, a.id, a.id)
			}
		}
		wantSame(t, q, h.mustReport(t, q), r.report(q, zone))
		at := &ballastv1.ExportBalancesRequest{Until: p.GetUntil(), By: p.GetBy(), IncludeSystem: true}
		wantSame(t, at, h.mustBalances(t, at), r.balances(&ballastv1.Period{Until: p.GetUntil(), By: p.GetBy()}))
		for _, account := range []string{"first-usd", pick(h.Rand, h.all)} {
			u := &ballastv1.GetUsageRequest{Account: account, Period: p}
			wantSame(t, u, h.mustUsage(t, u), r.usage(account, p, zone))
			h.compareReferences(r, account, p)
		}
	}
}

// damage spoils, cuts or removes most summaries.
func (h *history) damage() {
	files := h.summaries()
	if len(files) < 5 {
		h.t.Fatalf("there are only %d summaries", len(files))
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		switch at := h.IntN(len(b)); h.IntN(5) {
		case 0:
			err = os.Remove(file)
		case 1:
			err = os.WriteFile(file, b[:at], 0o600)
		case 2:
			b[at] ^= 1 << h.IntN(8)
			err = os.WriteFile(file, b, 0o600)
		case 3: // a whole file, but of other entries
			if b, err = os.ReadFile(files[len(files)-1]); err == nil {
				err = os.WriteFile(file, b, 0o600)
			}
		}
		if err != nil {
			h.t.Fatal(err)
		}
	}
}

// Reports, balances, usage and the totals of references equal a naive replay of the feed: without
// summaries, with them, and after they were damaged. BALLAST_REPORT_SEEDS=200 tries more histories.
func TestReportsEqualAReplayOfTheFeedInBulk(t *testing.T) {
	long.Sweep(t)
	versions := []uint32{format.Version3, feature.OldestServed, fsm.SupportedVersion}
	seeds := uint64(6)
	_, _ = fmt.Sscan(os.Getenv("BALLAST_REPORT_SEEDS"), &seeds)
	seen := map[string]int{}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 47))
			cfg := sums.Config{SummaryEntries: 5 + random.Uint64N(10), MergeFiles: 2, PassAccounts: pick(random, []int{3, 100})}
			old := servertest.NewForOldData(t, format.Version1)
			h := &history{reporting: reportingOf(t, old, cfg), Rand: random, t: t, version: versions[seed%3]}
			h.run(700)
			h.Pass(t, time.Hour)
			feed := exportEntries(t, ballastv1.NewBooksServiceClient(h.Conn), &ballastv1.ExportEntriesRequest{})
			if feed.err != nil {
				t.Fatal(feed.err)
			}
			r := replayFeed(feed.entries)
			h.compare(r, 3)
			h.summarize(t)
			h.compare(r, 8)
			h.damage()
			h.compare(r, 3)
			h.summarize(t)
			h.compare(r, 1)
			for _, l := range r.lines {
				seen[fmt.Sprint(l.entry.GetKind(), " ", l.column)]++
				seen[fmt.Sprint("free ", l.free != 0, " ", l.column)]++
				seen[fmt.Sprint("inherited ", l.code != l.entry.GetCode() && l.code != 0, " ", l.entry.GetKind())]++
				seen[fmt.Sprint("late ", l.entry.GetDueTime() != 0 && l.entry.GetDueTime() < l.entry.GetLogTime())]++
			}
		})
	}
	for _, want := range []string{
		"ENTRY_KIND_TOP_UP_SUCCEEDED paid_in", "ENTRY_KIND_TOP_UP_SUCCEEDED transferred_out", "ENTRY_KIND_REVERSAL revoked",
		"ENTRY_KIND_REVERSAL refunded", "ENTRY_KIND_REVERSAL transferred_in", "ENTRY_KIND_GRANT_CREATED used", "ENTRY_KIND_GRANT_CARRIED granted",
		"ENTRY_KIND_UP_TO used", "free true revoked", "free true expired", "free true refunded", "free true transferred_out", "late true",
		"inherited true ENTRY_KIND_HOLD_CAPTURED", "inherited true ENTRY_KIND_REVERSAL", "inherited true ENTRY_KIND_DEBIT",
	} {
		if seen[want] == 0 && !t.Failed() {
			t.Errorf("no history had a case of: %s", want)
		}
	}
}
