package topup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Store is where top-ups are agreed on; *client.Client is one.
type Store interface {
	LeaseTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error)
	SettleTopUp(ctx context.Context, id string, s client.Settlement, options ...client.OpOption) (*ballastv1.Result, error)
}

var _ Store = (*client.Client)(nil)

// Config of a Worker. Store and Processor are needed; zero values of the rest mean the defaults.
type Config struct {
	Store     Store
	Processor Processor
	// Name is for people, up to 64 bytes: it is kept with each lease.
	Name string
	// Lease is how long a top-up is leased, 1 second to 1 hour, and how long a customer who has
	// paid may wait if the worker is killed. Default 50 seconds. The processor has three quarters
	// of it to answer, and less where a lease ends early because the key's lifetime does.
	Lease time.Duration
	// Concurrency is how many charges are under way at most, up to 100. Default 8.
	Concurrency int
	// Poll is the pause after fewer top-ups were due than asked for. Default 1 second.
	Poll time.Duration
	// Logger, nil: none.
	Logger hclog.Logger
}

// settleTime is what settling has at least, also when the worker is being stopped: what was charged
// had better be known.
const settleTime = 5 * time.Second

// maxReference is how much of the processor's own id is kept, in bytes.
const maxReference = 64

// Worker leases, charges and settles until it is stopped.
type Worker struct {
	cfg Config
	// free has room for the charges that may be begun.
	free chan struct{}
	// assets are the ledgers' currencies.
	assets *sync.Map
}

// New returns a worker that does nothing before Run.
func New(cfg Config) (*Worker, error) {
	if cfg.Store == nil || cfg.Processor == nil {
		return nil, errors.New("top-up worker: want a Store and a Processor, found none")
	}
	defaultTo(&cfg.Lease, 50*time.Second)
	defaultTo(&cfg.Concurrency, 8)
	defaultTo(&cfg.Poll, time.Second)
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	switch {
	case cfg.Lease < time.Second || cfg.Lease > time.Hour:
		return nil, fmt.Errorf("top-up worker: want a lease of 1s to 1h, found %s", cfg.Lease)
	case cfg.Concurrency < 1 || cfg.Concurrency > 100:
		return nil, fmt.Errorf("top-up worker: want 1 to 100 charges at a time, found %d", cfg.Concurrency)
	case cfg.Poll < 0:
		return nil, fmt.Errorf("top-up worker: want a pause above 0, found %s", cfg.Poll)
	}
	return &Worker{cfg: cfg, free: make(chan struct{}, cfg.Concurrency), assets: &sync.Map{}}, nil
}

func defaultTo[T comparable](value *T, fallback T) {
	if *value == *new(T) {
		*value = fallback
	}
}

// Run works until ctx ends, and returns when nothing is under way any more: charges end with ctx,
// settling what they answered takes 5 seconds more at most. For one goroutine at a time.
func (w *Worker) Run(ctx context.Context) {
	var charges sync.WaitGroup
	defer charges.Wait()
	for {
		select { // room for one charge at least
		case w.free <- struct{}{}:
		case <-ctx.Done():
			return
		}
		begun := time.Now() // before the lease begins, so that it ends before the store's does
		leased, err := w.cfg.Store.LeaseTopUps(ctx, w.cfg.Name, w.room(), w.cfg.Lease)
		<-w.free
		for _, t := range leased {
			w.free <- struct{}{} // there is room: nobody else takes any
			length := min(w.cfg.Lease, time.Duration(t.GetLeasedUntil()-t.GetLeasedAt()))
			charges.Go(func() {
				defer func() { <-w.free }()
				w.charge(ctx, t, begun, length)
			})
		}
		if err != nil && ctx.Err() == nil {
			w.cfg.Logger.Warn("no top-up can be leased", "error", err)
		}
		if (err != nil || len(leased) == 0) && wait.For(ctx, w.cfg.Poll) != nil {
			return
		}
	}
}

// room is how many charges may be begun, the one that was taken included.
func (w *Worker) room() uint32 { return uint32(cap(w.free) - len(w.free) + 1) }

// charge has the processor charge for a top-up under its lease, and settles it.
func (w *Worker) charge(ctx context.Context, t *ballastv1.TopUpRecord, begun time.Time, lease time.Duration) {
	logger := w.cfg.Logger.With("top_up", t.GetId(), "account", t.GetAccount(), "lease", t.GetLease())
	limited, cancel := context.WithDeadline(ctx, begun.Add(lease*3/4))
	defer cancel()
	currency, err := w.currency(limited, t.GetLedger())
	if err != nil || limited.Err() != nil { // too late to begin
		return
	}
	outcome := w.find(limited, Charge{
		ID: t.GetId(), Account: t.GetAccount(), Ledger: t.GetLedger(), Amount: t.GetAmount(), Scale: t.GetScale(), Payment: t.GetPaymentReference(),
		Currency: currency,
	}, t.GetLease() > 1, t.GetLookupOnly(), begun.Add(time.Duration(t.GetChargeBy()-t.GetLeasedAt())+arrival), logger)
	w.settle(ctx, t, outcome, begun.Add(lease), logger)
}

// Pauses between questions about a charge whose outcome is not known.
const (
	firstPause = time.Second
	maxPause   = 10 * time.Second
)

// arrival is how long a request for a charge may be on its way to the processor.
const arrival = time.Minute

// find asks until it is known what became of a charge, or ctx ends. If the charge may only be
// looked up, and is not found, that is final after arrived: until then the last request for it may
// still come in.
func (w *Worker) find(ctx context.Context, c Charge, repeated, lookupOnly bool, arrived time.Time, logger hclog.Logger) Outcome {
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		outcome, err := w.ask(ctx, c, repeated, lookupOnly)
		early := lookupOnly && outcome.Status == Declined && time.Now().Before(arrived)
		if err == nil && outcome.Status != Unknown && !early {
			return outcome
		}
		logger.Warn("it is not known yet what became of a charge", "error", err)
		repeated = true
		if wait.For(ctx, pause) != nil {
			return Outcome{}
		}
	}
}

// ask charges. If that may have been tried before it looks up first, and charges only if there is
// nothing: a processor repeats its first answer for as long as it knows the key, be it an error or
// that the charge is being processed.
func (w *Worker) ask(ctx context.Context, c Charge, repeated, lookupOnly bool) (Outcome, error) {
	if repeated || lookupOnly {
		found, err := w.cfg.Processor.Lookup(ctx, c)
		if nothing := found.Status == Declined && found.Reference == ""; err != nil || !nothing || lookupOnly {
			return found, err
		}
		ctx = context.WithValue(ctx, repeatedKey{}, true)
	}
	outcome, err := w.cfg.Processor.Charge(ctx, c)
	if repeated && errors.Is(err, ErrStored) { // nothing was charged, and nothing will be under this key
		return w.cfg.Processor.Lookup(ctx, c)
	}
	return outcome, err
}

// currency returns the asset of a ledger, which never changes. It asks until a member knows it,
// because each request for a charge must name the same one. It fails when ctx ends. Without a
// Ledgers method of the Store it is empty.
func (w *Worker) currency(ctx context.Context, ledger string) (string, error) {
	store, ok := w.cfg.Store.(interface {
		Ledgers(ctx context.Context, options ...client.ReadOption) ([]*ballastv1.Ledger, error)
	})
	for ok {
		if asset, known := w.assets.Load(ledger); known {
			return asset.(string), nil
		}
		ledgers, err := store.Ledgers(ctx, client.Stale())
		for _, l := range ledgers {
			w.assets.Store(l.GetName(), l.GetAsset())
		}
		if _, known := w.assets.Load(ledger); known {
			continue
		}
		w.cfg.Logger.Warn("the currency of a ledger is not known yet", "ledger", ledger, "error", err)
		if err := wait.For(ctx, firstPause); err != nil {
			return "", err
		}
	}
	return "", nil
}

// settle tells the store, within the lease and for some seconds at least. Where that fails the
// top-up stays open, and the next lease finds the same outcome.
func (w *Worker) settle(ctx context.Context, t *ballastv1.TopUpRecord, outcome Outcome, end time.Time, logger hclog.Logger) {
	until := time.Now().Add(settleTime)
	if ctx.Err() == nil && end.After(until) {
		until = end
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), until)
	defer cancel()
	s := client.Settlement{Lease: t.GetLease(), Outcome: map[Status]ballastv1.TopUpOutcome{
		Succeeded: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED,
		Declined:  ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED,
		Unknown:   ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN,
	}[outcome.Status]}
	var options []client.OpOption
	if r := outcome.Reference; mayKeep(r) {
		options = append(options, client.WithReference(r))
	}
	if _, err := w.cfg.Store.SettleTopUp(ctx, t.GetId(), s, options...); err != nil {
		logger.Warn("a top-up is not settled", "outcome", s.Outcome, "reference", outcome.Reference, "error", err)
		return
	}
	logger.Info("top-up settled", "outcome", s.Outcome, "amount", t.GetAmount(), "reference", outcome.Reference)
}

// mayKeep: the store takes a reference like this. One that it does not take is left out: the
// outcome matters more.
func mayKeep(reference string) bool {
	return reference != "" && len(reference) <= maxReference && utf8.ValidString(reference) && !strings.ContainsFunc(reference, unicode.IsControl)
}
