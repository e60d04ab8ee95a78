package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/metrics"
	"github.com/ballastdb/ballast/server/status"
)

// front has a member's open addresses, and the servers for callers and operators. It answers before
// the other parts have started.
type front struct {
	*process
	monitoring *monitoring // nil in a blank or paused member, whose start never ends

	listeners *listeners
	health    *grpcserver.Health
	// answering stops answering callers.
	answering stack
}

func newFront(p *process, m *monitoring) *front {
	return &front{process: p, monitoring: m, answering: stack{logger: p.Logger}}
}

func (fr *front) bindAddresses(ctx context.Context, addresses config.Config) (err error) {
	if fr.listeners, err = fr.Host.listenWhenResolved(ctx, addresses, fr.Logger.Named("connections")); err != nil {
		return err
	}
	fr.undo.pushClose("close the addresses", fr.listeners.close)
	for _, port := range []*connlimit.Listener{fr.listeners.client, fr.listeners.http, fr.listeners.redis} {
		if port != nil {
			port.EnableQueue(fr.countShed)
		}
	}
	return nil
}

func (fr *front) registerHealth(client, operator *grpc.Server) {
	fr.health = grpcserver.NewHealth(fr.gate, 0)
	fr.health.Register(client)
	fr.health.Register(operator)
}

// answer serves clients, operators and this member's own doors.
func (fr *front) answer(client, operator *grpc.Server, doors net.Listener) {
	fr.undo.push("stop answering callers", fr.answering.unwind)
	split := metrics.Split(fr.listeners.operator, fr.TLS != nil, fr.Logger.Named("operators"))
	fr.answering.pushClose("stop listening to operators", split.Close)
	fr.servePages(split.HTTP())
	stopOperator := serve(operator, split.GRPC(), fr.failed)
	fr.answering.pushClose("stop answering operators", func() error {
		stopOperator(func() { stopCalls(operator) })
		return nil
	})
	stopClient, stopDoors := serve(client, fr.listeners.client, fr.failed), serve(client, doors, fr.failed)
	fr.answering.pushClose("stop answering clients", func() error {
		stopClient(func() { stopDoors(func() { stopCalls(client) }) })
		return nil
	})
}

// serveCallers lets the services answer. They exist now. They must stop first, because they use
// parts that were started after the servers.
func (fr *front) serveCallers(r *raft.Raft) error {
	fr.starting.End()
	fr.spawn("end the watch over health", func(ctx context.Context) { fr.health.Run(ctx, r) })
	fr.undo.push("stop answering callers", fr.answering.unwind)
	return nil
}

// facts collects what every part knows about itself, and the lag behind the leader. It waits only
// for short locks, because every status request and every scrape calls it.
func (fr *front) facts() status.Facts {
	if !fr.starting.Ended() {
		return fr.starting.Facts()
	}
	f := fr.monitoring.progress.Facts(fr.monitoring.ownFacts())
	f.Connections, f.Callers = fr.listeners.stats(), fr.callerFacts()
	f.Callers.AccessDigest = fr.accessDigest()
	f.Drift, f.Conditions = keysOf(fr.monitoring.drift.drifted), fr.monitoring.conditions()
	f.Conditions = append(f.Conditions, fr.monitoring.progress.NoSpare(&f)...)
	return f
}

// hangs returns why the process counts as hanging, or nothing. A member that is starting never
// does, however long it takes.
func (fr *front) hangs() []string {
	if !fr.starting.Ended() {
		return nil
	}
	return fr.monitoring.alive.Problems()
}

func (fr *front) notReady() []string { return append(status.NotReady(new(fr.facts())), fr.hangs()...) }

// servePages serves the HTTP pages at the operator address.
func (fr *front) servePages(on net.Listener) {
	cfg := metrics.PagesConfig{
		Metrics: fr.metrics.Handler(), Live: fr.hangs,
		Ready: fr.notReady,
		Notes: func() []string {
			found := status.Conditions(new(fr.facts()))
			if i := slices.IndexFunc(found, conditions.DiskLow.Is); i >= 0 {
				return []string{found[i].String()}
			}
			return nil
		},
		Guard: fr.security.Guard, Logger: fr.Logger.Named("pages"), Panics: fr.Panics,
	}
	if fr.TLS != nil {
		cfg.Caller = fr.TLS.Caller
		on = fr.TLS.ListenForCertificates(on, fr.Panics, fr.security.Guard.Refused)
	}
	pages := metrics.PagesServer(cfg)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := pages.Serve(on); err != nil && !errors.Is(err, http.ErrServerClosed) {
			fr.failed <- fmt.Errorf("serve pages at %s: %w", on.Addr(), err)
		}
	}()
	fr.answering.pushClose("stop answering pages", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), streamsEnd)
		defer cancel()
		if pages.Shutdown(ctx) != nil { // a profile may take longer
			_ = pages.Close()
		}
		<-done
		return nil
	})
}
