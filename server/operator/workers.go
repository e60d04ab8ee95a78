package operator

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sinks"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Workers is the worker service. The table of sinks says which workers are expected, so that a
// worker is also missed after all members have restarted. A sink with a position has its record
// there anyway. Any other worker gets an empty one.
type Workers struct {
	ballastv1.UnimplementedWorkerServiceServer
	sinks    *Sinks
	registry WorkerRegistry
}

// Workers returns the worker service of the cluster. Its Run must be running.
func (s *Sinks) Workers() *Workers {
	w := &Workers{sinks: s}
	s.operator.workers = w
	return w
}

// workerOf returns the worker that a record of the table of sinks stands for.
func workerOf(record string) WorkerID {
	kind, name := workerkind.OfRecord(record)
	return WorkerID{Kind: kind, Name: name}
}

// Run notes when this member begins to lead, even if no process reports, until ctx ends.
func (w *Workers) Run(ctx context.Context) {
	for wait.For(ctx, workerkind.Interval) == nil {
		w.leads()
	}
}

func (w *Workers) leads() bool {
	term, leads := cluster.Leads(w.sinks.operator.cfg.Raft)
	if leads {
		w.registry.Lead(term)
	}
	return leads
}

// confirmLeader returns an error unless a majority follows this member.
func (w *Workers) confirmLeader(ctx context.Context) error {
	o := w.sinks.operator
	ctx, cancel := context.WithTimeout(ctx, o.cfg.Timeout)
	defer cancel()
	if failure := o.cfg.Gate.Pass(); failure != nil {
		return outcome.WithLeader(failure, o.leader)
	}
	if _, err := o.cfg.Reads.Wait(ctx); err != nil {
		return outcome.WithLeader(err, o.leader)
	}
	if !w.leads() {
		return outcome.Retryable("the leader has changed: try again")
	}
	return nil
}

// ReportWorker implements ballastv1.WorkerServiceServer.
func (w *Workers) ReportWorker(ctx context.Context, r *ballastv1.ReportWorkerRequest) (*ballastv1.ReportWorkerResponse, error) {
	if err := checkReport(ctx, r); err != nil {
		return nil, err
	}
	if err := w.confirmLeader(ctx); err != nil {
		return nil, err
	}
	cfg := &w.sinks.operator.cfg
	standby, err := w.registry.Report(access.Caller(ctx), r)
	if err != nil {
		return nil, outcome.Precondition("%v", err)
	}
	if err := w.remember(ctx, r); err != nil { // the next report tries again
		cfg.Logger.Debug("a worker is not recorded yet", "kind", r.GetKind(), "name", r.GetName(), "error", err)
	}
	return &ballastv1.ReportWorkerResponse{Standby: standby, NewestSequence: cfg.Store.Head().Sequence}, nil
}

func checkReport(ctx context.Context, r *ballastv1.ReportWorkerRequest) error {
	kind := workerkind.Of(r.GetKind())
	if !kind.Known() {
		if err := checkUnknownKind(r); err != nil {
			return err
		}
	}
	if caller, anonymous := tlsauth.FromContext(ctx); anonymous == nil && caller.Role != tlsauth.Worker && !caller.Role.Includes(kind.Role) {
		return outcome.NotDone(codes.PermissionDenied, fmt.Sprintf("a worker of the kind %s needs the role %s or worker", r.GetKind(), kind.Role))
	}
	if most := workerkind.MaxName(r.GetKind()); r.GetName() == "" || len(r.GetName()) > most {
		return outcome.Invalid("name: want 1 to %d bytes, found %d", most, len(r.GetName()))
	}
	p := r.GetProcess()
	if p.GetId() == "" {
		return outcome.Invalid("process: the id of the process is missing")
	}
	for _, text := range []string{r.GetName(), p.GetId(), p.GetHost(), p.GetVersion(), p.GetProblem()} {
		if len(text) > workerkind.MaxText || strings.ContainsFunc(text, unicode.IsControl) {
			return outcome.Invalid("want texts of at most %d bytes without control characters, found %q", workerkind.MaxText, outcome.Clip(text))
		}
	}
	return nil
}

// checkUnknownKind checks the report of a sink whose kind this member does not know. Its kind and
// its name appear in metrics, and in commands that the doctor suggests.
func checkUnknownKind(r *ballastv1.ReportWorkerRequest) error {
	if err := workerkind.CheckKind(r.GetKind()); err != nil {
		return outcome.Invalid("kind: %v, found %q", err, outcome.Clip(r.GetKind()))
	}
	if err := workerkind.CheckSinkName(r.GetKind(), r.GetName()); err != nil {
		return outcome.Invalid("name: %v, found %q", err, outcome.Clip(r.GetName()))
	}
	if r.GetProcess().GetVersion() == "" { // it would be shown as a webhook sink that is too old to report
		return outcome.Invalid("process: the version of the program is missing")
	}
	return nil
}

// remember gives a worker its record, unless it has one.
func (w *Workers) remember(ctx context.Context, r *ballastv1.ReportWorkerRequest) error {
	s := w.sinks
	record := &sinks.Sink{Name: workerkind.Record(r.GetKind(), r.GetName())}
	_, exists := s.store.SinkNamed(record.Name)
	// A section that has failed may not know its name, which must not be expected for ever.
	idle := r.GetStopped() || workerkind.HasEnded(r.GetProcess().GetProblem()) || workerkind.IsStopped(r.GetProcess().GetProblem())
	if exists || idle || workerkind.Of(r.GetKind()).HasPosition || s.operator.cfg.Store.ClusterVersion() < proposal.Version5 {
		return nil
	}
	return s.change(ctx, func(ctx context.Context) error {
		if _, exists := s.store.SinkNamed(record.Name); exists {
			return nil
		}
		if err := s.authorize(ctx, &sinks.Sink{}, record); err != nil {
			return err
		}
		return s.commands.SaveSink(ctx, record)
	})
}

// ListWorkers implements ballastv1.WorkerServiceServer.
func (w *Workers) ListWorkers(ctx context.Context, _ *ballastv1.ListWorkersRequest) (*ballastv1.ListWorkersResponse, error) {
	if err := w.confirmLeader(ctx); err != nil {
		return nil, err
	}
	return w.list(), nil
}

// Known returns the workers if this member leads, and otherwise none.
func (w *Workers) Known() []*ballastv1.Worker {
	if !w.leads() {
		return nil
	}
	return w.list().GetWorkers()
}

func (w *Workers) list() *ballastv1.ListWorkersResponse {
	var expected []WorkerID
	for _, record := range w.sinks.store.Sinks() {
		expected = append(expected, workerOf(record.Name))
	}
	return w.registry.List(expected)
}
