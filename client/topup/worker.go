package topup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/client/internal/logging"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Store leases and settles top-ups by consensus. *client.Client implements it. Unless a Store has
// that type's method GetTopUp too, a charge is retried only under a new lease.
type Store interface {
	LeaseTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error)
	SettleTopUp(ctx context.Context, id string, s client.Settlement, options ...client.OpOption) (*ballastv1.Result, error)
}

// PricedStore is a Store that can also lease top-ups with a price. *client.Client implements it.
type PricedStore interface {
	Store
	LeasePricedTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error)
}

var _ PricedStore = (*client.Client)(nil)

// Config configures a Worker. Store and Processor are required. For the other fields, zero means
// the default.
type Config struct {
	Store     Store
	Processor Processor
	// Name identifies the worker for people, in up to 64 bytes. It is stored with each lease.
	Name string
	// Lease is how long a top-up is leased, from 1 second to 1 hour. Default 50 seconds. If the
	// worker is killed, a customer who has paid may wait this long. The processor gets three
	// quarters of this time to answer, or less if the key's lifetime cuts the lease short.
	Lease time.Duration
	// Concurrency limits the number of charges in flight, up to 100. Default 8. Top-ups whose
	// outcome is unknown get half of that at most, and none of it between their tries.
	Concurrency int
	// Poll is how long the worker waits if no top-up was due or leasing failed. Default 1 second.
	Poll time.Duration
	// Logger and Slog are optional. If both are set, Slog is used.
	Logger hclog.Logger
	Slog   *slog.Logger
	// Priced makes the worker take top-ups with a price too. Set it only if the Processor charges
	// Charge.Amount with Charge.Scale in Charge.Currency, and assumes nothing from the ledger. The
	// Store must then be a PricedStore.
	Priced bool
}

// settleTime is the minimum time allowed for settling, even while the worker is stopping, so that
// the store learns what was charged.
const settleTime = 5 * time.Second

// maxReference is the length of the longest processor reference that is stored, in bytes.
const maxReference = 64

// Worker leases, charges and settles until it is stopped.
type Worker struct {
	cfg Config
	// slots has one slot for each charge that may be in flight. A retry needs one of the retrySlots
	// too, of which there are half as many.
	slots, retrySlots slots
	stats             *lockedStats
	// assets are the ledgers' currencies.
	assets *sync.Map
}

// New returns a worker. It does nothing until Run.
func New(cfg Config) (*Worker, error) {
	if cfg.Store == nil || cfg.Processor == nil {
		return nil, errors.New("top-up worker: want a Store and a Processor, found none")
	}
	defaultTo(&cfg.Lease, 50*time.Second)
	defaultTo(&cfg.Concurrency, 8)
	defaultTo(&cfg.Poll, time.Second)
	if cfg.Slog != nil {
		cfg.Logger = logging.To(cfg.Slog)
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	switch _, leasesPriced := cfg.Store.(PricedStore); {
	case cfg.Priced && !leasesPriced:
		return nil, errors.New("top-up worker: Priced needs a Store with the method LeasePricedTopUps")
	case cfg.Lease < time.Second || cfg.Lease > time.Hour:
		return nil, fmt.Errorf("top-up worker: want a lease of 1s to 1h, found %s", cfg.Lease)
	case cfg.Concurrency < 1 || cfg.Concurrency > 100:
		return nil, fmt.Errorf("top-up worker: want 1 to 100 charges at a time, found %d", cfg.Concurrency)
	case cfg.Poll < 0:
		return nil, fmt.Errorf("top-up worker: want a pause above 0, found %s", cfg.Poll)
	}
	return &Worker{
		cfg: cfg, slots: make(slots, cfg.Concurrency), retrySlots: make(slots, (cfg.Concurrency+1)/2),
		stats: &lockedStats{}, assets: &sync.Map{},
	}, nil
}

func defaultTo[T comparable](value *T, fallback T) {
	if *value == *new(T) {
		*value = fallback
	}
}

// Run works until ctx ends, then waits for the work in flight. Charges are cancelled with ctx, and
// get up to 5 more seconds to be settled. Call Run from one goroutine at a time.
func (w *Worker) Run(ctx context.Context) {
	var charges sync.WaitGroup
	defer charges.Wait()
	var logged string
	var loggedAt time.Time
	lease := w.cfg.Store.LeaseTopUps
	if w.cfg.Priced {
		lease = w.cfg.Store.(PricedStore).LeasePricedTopUps
	}
	for w.slots.take(ctx) {
		free := 1 + w.slots.takeFree()
		begun := time.Now() // taken first, so that the lease ends here before it does in the store
		leased, err := lease(ctx, w.cfg.Name, uint32(free), w.cfg.Lease)
		w.slots.release(free - len(leased))
		for _, t := range leased {
			charges.Go(func() { w.charge(ctx, t, begun) })
		}
		if err == nil {
			w.record(func(s *Stats) { s.Heard = time.Now() })
		} else if ctx.Err() == nil {
			w.record(func(s *Stats) { s.addError(err) })
			if err.Error() != logged || time.Since(loggedAt) >= time.Minute { // a restored copy refuses for good
				logged, loggedAt = err.Error(), time.Now()
				w.cfg.Logger.Warn("no top-up can be leased", "error", err)
			}
		}
		if (err != nil || len(leased) == 0) && wait.For(ctx, w.cfg.Poll) != nil {
			return
		}
	}
}

// charge asks the processor to charge for a leased top-up, and settles it. It releases the slot
// that Run took for the top-up.
func (w *Worker) charge(ctx context.Context, t *ballastv1.TopUpRecord, begun time.Time) {
	logger := w.cfg.Logger.With("top_up", t.GetId(), "account", t.GetAccount(), "lease", t.GetLease())
	lease := min(w.cfg.Lease, time.Duration(t.GetLeasedUntil()-t.GetLeasedAt()))
	limited, cancel := context.WithDeadline(ctx, begun.Add(lease*3/4))
	defer cancel()
	currency, err := w.currency(limited, t.GetLedger())
	if err != nil || limited.Err() != nil { // too late to begin
		w.slots.release(1)
		return
	}
	c := ChargeFor(t, currency)
	if c.Credit != 0 {
		logger = logger.With("price", amount.Format(c.Amount, c.Scale)+" "+c.Currency)
	}
	outcome := w.find(limited, t, c, begun.Add(time.Duration(t.GetChargeBy()-t.GetLeasedAt())+arrival), logger)
	w.settle(ctx, t, outcome, begun.Add(lease), logger)
}

// Pauses between tries while the outcome of a charge is unknown. If it has stayed unknown for a
// whole lease, it may do so for a day, and the pause is pendingPause.
const (
	firstPause   = time.Second
	maxPause     = 10 * time.Second
	pendingPause = time.Minute
)

// arrival is how long a request for a charge may be on its way to the processor.
const arrival = time.Minute

// find retries until the outcome of a charge is known or ctx ends. If the charge may only be looked
// up, "not found" is final only after the time in arrived. Until then, the processor may still
// complete an earlier request. After a stored error, find gives up at once, and the next lease
// looks again.
//
// Only the first try of a new top-up uses the slot that it comes with. A pause needs no slot, and
// all other tries wait for their turn, so that open outcomes do not keep others from being charged.
func (w *Worker) find(ctx context.Context, t *ballastv1.TopUpRecord, c Charge, arrived time.Time, logger hclog.Logger) Outcome {
	hasTried, isRetry := false, t.GetUnknown()
	if isRetry {
		w.slots.release(1)
	}
	for pause := firstPause; !isRetry || w.awaitRetry(ctx); pause = min(2*pause, maxPause) {
		w.record(func(s *Stats) { s.InFlight++ })
		outcome, err := w.ask(ctx, t, c, hasTried)
		w.record(func(s *Stats) { s.InFlight-- })
		w.slots.release(1)
		if isRetry {
			w.retrySlots.release(1)
		}
		early := t.GetLookupOnly() && outcome.noCharge() && time.Now().Before(arrived)
		if err == nil && outcome.Status != Unknown && !early {
			return outcome
		}
		if err != nil {
			w.record(func(s *Stats) { s.addError(err) })
			logger.Warn("the outcome of a charge is not known yet", "error", err)
		} else {
			logger.Warn("the outcome of a charge is not known yet")
		}
		hasTried, isRetry = true, true
		if t.GetUnknown() {
			pause = pendingPause
		}
		if errors.Is(err, ErrStored) || wait.For(ctx, pause) != nil {
			break
		}
	}
	return Outcome{}
}

// awaitRetry takes one of the retrySlots and one of the slots. It gives up after half of the time
// that is left, because the processor needs time too.
func (w *Worker) awaitRetry(ctx context.Context) bool {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/2)
	defer cancel()
	if !w.retrySlots.take(ctx) {
		return false
	}
	if !w.slots.take(ctx) {
		w.retrySlots.release(1)
		return false
	}
	return true
}

// ask makes the charge. If it may have been tried before, ask looks it up first, and charges only
// if it finds nothing. That is because a processor replays its first answer while it remembers the
// key, even if that answer was an error or "still processing". hasTried means that this is not the
// lease's first try.
func (w *Worker) ask(ctx context.Context, t *ballastv1.TopUpRecord, c Charge, hasTried bool) (Outcome, error) {
	if hasTried || t.GetLease() > 1 || t.GetLookupOnly() {
		found, err := w.cfg.Processor.Lookup(ctx, c)
		if err != nil || !found.noCharge() || t.GetLookupOnly() {
			return found, err
		}
		if may, err := w.mayStillCharge(ctx, t, hasTried); !may {
			return Outcome{}, err // this is no decline, because the card has refused nothing
		}
		ctx = context.WithValue(ctx, repeatedKey{}, true)
	}
	outcome, err := w.cfg.Processor.Charge(ctx, c)
	if !errors.Is(err, ErrStored) {
		return outcome, err
	}
	found, lookupErr := w.cfg.Processor.Lookup(ctx, c)
	if lookupErr == nil && found.noCharge() {
		return Outcome{}, err // this is no decline, because the processor may still complete the charge
	}
	return found, lookupErr
}

// mayStillCharge reads a leased top-up again, because a stop may have begun since the lease.
func (w *Worker) mayStillCharge(ctx context.Context, t *ballastv1.TopUpRecord, hasTried bool) (bool, error) {
	store, canRead := w.cfg.Store.(interface {
		GetTopUp(ctx context.Context, id string, options ...client.ReadOption) (*ballastv1.TopUpRecord, error)
	})
	if !canRead {
		return !hasTried, nil
	}
	now, err := store.GetTopUp(ctx, t.GetId())
	if err != nil {
		return false, fmt.Errorf("the top-up cannot be read again, so its card is not charged yet: %w", err)
	}
	return now.GetState() == ballastv1.TopUpState_TOP_UP_STATE_OPEN && now.GetLease() == t.GetLease() && !now.GetStopped(), nil
}

// currency returns the asset of a ledger, which never changes. It asks until a member knows it,
// because each request for a charge must name the same one. It fails when ctx ends. If the Store
// has no Ledgers method, the asset is empty.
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

// settle reports the outcome to the store. It tries until the lease ends, and for at least
// settleTime. Once ctx has ended, it tries for settleTime at most. If that fails, the top-up stays
// open, and the next lease finds the same outcome.
func (w *Worker) settle(ctx context.Context, t *ballastv1.TopUpRecord, outcome Outcome, end time.Time, logger hclog.Logger) {
	settling, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(time.Until(end), settleTime))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(settleTime, cancel) })()
	s := outcome.Settlement(t.GetLease())
	var options []client.OpOption
	if r := outcome.Reference; mayKeep(r) {
		options = append(options, client.WithReference(r))
	}
	if _, err := w.cfg.Store.SettleTopUp(settling, t.GetId(), s, options...); err != nil {
		w.record(func(s *Stats) { s.addError(err) })
		logger.Warn("a top-up is not settled", "outcome", s.Outcome, "reference", outcome.Reference, "error", err)
		return
	}
	if t.GetLookupOnly() && outcome.noCharge() { // the card has refused nothing
		w.record(func(s *Stats) { s.addSettlement(Unknown) })
		logger.Info("the processor has no charge for the top-up", "amount", t.GetAmount())
		return
	}
	w.record(func(s *Stats) { s.addSettlement(outcome.Status) })
	if outcome.Status == Unknown {
		logger.Info("top-up stays open", "outcome", s.Outcome, "amount", t.GetAmount(), "reference", outcome.Reference)
		return
	}
	if outcome.Status == Declined {
		logger = logger.With("final", s.Final, "reason", s.Reason)
	}
	logger.Info("top-up settled", "outcome", s.Outcome, "amount", t.GetAmount(), "reference", outcome.Reference)
}

// mayKeep reports whether the store accepts this reference. If not, the reference is left out,
// because recording the outcome matters more.
func mayKeep(reference string) bool {
	return reference != "" && len(reference) <= maxReference && utf8.ValidString(reference) &&
		!strings.ContainsFunc(reference, unicode.IsControl)
}
