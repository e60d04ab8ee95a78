// Package topups runs the top-up worker of client/topup as a worker that reports to the leader.
package topups

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// Worker is one process of the top-up worker.
type Worker struct {
	config topup.Config
	store  *store
	worker *topup.Worker
}

// New returns a worker that leases its top-ups from a cluster, whatever config.Store is. It takes
// top-ups with a price too, because each request to the handlers has the scale and the currency.
func New(c *client.Client, config topup.Config) (w *Worker, err error) {
	w = &Worker{config: config, store: &store{Client: c}}
	config.Store, config.Priced = w.store, true
	if handlers, is := config.Processor.(interface{ AllowPauses(time.Duration) }); is {
		handlers.AllowPauses(config.Lease * 3 / 4) // the time that a handler has
	}
	if config.Processor != nil {
		config.Processor = guarded{config.Processor, w.store}
	}
	w.worker, err = topup.New(config)
	return w, err
}

// Run works until ctx ends, the cluster refuses this caller, or the processor panics. certificate
// is the file with the process's certificate, if it has one.
func (w *Worker) Run(ctx context.Context, certificate string) error {
	working, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	w.store.stop = stop
	w.config.Logger.Info("waiting for top-ups", "worker", w.config.Name)
	return workers.Run(working, w.store, workers.Worker{
		Kind: workerkind.TopUp, Name: "all", Logger: w.config.Logger, Certificate: certificate, State: w.state,
		Work: func(working context.Context) error {
			w.worker.Run(working)
			if ctx.Err() != nil {
				return nil
			}
			return context.Cause(working)
		},
	})
}

// store stops a worker that may not lease. It would otherwise look healthy and charge nobody.
type store struct {
	*client.Client
	stop context.CancelCauseFunc
	// lastWait is the error of the last lease that had to wait for a restore.
	lastWait atomic.Pointer[string]
}

// LeasePricedTopUps implements topup.PricedStore.
func (s *store) LeasePricedTopUps(ctx context.Context, worker string, limit uint32, lease time.Duration) ([]*ballastv1.TopUpRecord, error) {
	leased, err := s.Client.LeasePricedTopUps(ctx, worker, limit, lease)
	status, said := errors.AsType[*client.StatusError](err)
	if said && status.Reason == ballastv1.Reason_REASON_WORKERS_WAIT {
		s.lastWait.Store(new(err.Error()))
	}
	denied := said && (status.Code == codes.PermissionDenied || status.Code == codes.Unauthenticated)
	if denied || errors.Is(err, client.ErrInvalid) {
		s.stop(err)
	}
	return leased, err
}

// guarded is a processor whose panic is an unknown outcome, and ends only this worker.
type guarded struct {
	processor topup.Processor
	store     *store
}

// Charge implements topup.Processor.
func (g guarded) Charge(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	return g.call(ctx, c, g.processor.Charge)
}

// Lookup implements topup.Processor.
func (g guarded) Lookup(ctx context.Context, c topup.Charge) (topup.Outcome, error) {
	return g.call(ctx, c, g.processor.Lookup)
}

func (g guarded) call(
	ctx context.Context, c topup.Charge, ask func(context.Context, topup.Charge) (topup.Outcome, error),
) (outcome topup.Outcome, err error) {
	if bug := panics.Catch(func() error { outcome, err = ask(ctx, c); return nil }); bug != nil {
		g.store.stop(bug)
		return topup.Outcome{}, bug
	}
	return outcome, err
}
