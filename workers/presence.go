package workers

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Cluster takes reports. *client.Client implements it.
type Cluster interface {
	ReportWorker(ctx context.Context, r *ballastv1.ReportWorkerRequest) (*ballastv1.ReportWorkerResponse, error)
}

// State says how a process is doing.
type State struct {
	// Standby means that the process waits for a lease or a lock of its own.
	Standby bool
	// Position is the entry up to which it is done. nil: it does not follow entries.
	Position *uint64
	// Lag is the time since it was up to date. 0: it follows from Position.
	Lag time.Duration
	// Problem says what fails at present.
	Problem string
}

// Worker describes a process.
type Worker struct {
	// Kind is the Name of a workerkind.Kind. Name is shortened if it is too long.
	Kind, Name string
	// TakesTurns lets the leader choose one process to work. If no leader answers, all work. So it
	// is only for work that is harmless when done twice.
	TakesTurns bool
	// Bursts means that a long backlog is normal. The lag in seconds is then the time for which the
	// position has stood still, so that an alert fires only if the worker is stuck.
	Bursts bool
	// Certificate is the file with the process's certificate, if it has one.
	Certificate string
	// State is called for each report, while Work runs.
	State func() State
	// Work runs until ctx ends. With TakesTurns it is called once for each turn.
	Work   func(ctx context.Context) error
	Logger hclog.Logger
}

// Timeouts of a report, and of the last one.
const (
	reportTimeout = 5 * time.Second
	lastTimeout   = time.Second
)

// Run does the work until ctx ends, and returns its error. Meanwhile it reports the process to the
// leader. A report that fails never stops the work.
func Run(ctx context.Context, cluster Cluster, w Worker) error {
	r := newReporter(cluster, w)
	defer r.sayStopped(ctx)
	for {
		for w.TakesTurns && r.report(ctx, State{Standby: r.standby}) {
			announceReport(ctx)
			if wait.For(ctx, workerkind.Interval) != nil {
				return nil
			}
		}
		if err := r.turn(ctx); err != nil || !r.standby || ctx.Err() != nil {
			return err
		}
	}
}

type reporter struct {
	Worker
	cluster  Cluster
	id, host string
	// standby is the leader's decision, and answered the time of its last answer.
	standby  bool
	answered time.Time
	warned   bool
	lag      lag
}

func newReporter(cluster Cluster, w Worker) *reporter {
	host, _ := os.Hostname() // only people read it
	return &reporter{Worker: w, cluster: cluster, id: rand.Text(), host: host, answered: time.Now()}
}

// turn works until the work ends or another process has the turn.
func (r *reporter) turn(ctx context.Context) error {
	ctx, end := context.WithCancel(ctx)
	var reporting panics.Group
	defer reporting.Wait()
	defer end()
	reporting.Go(func() {
		defer end()
		// It waits first, so that the cluster does not remember a command that fails at once.
		for wait.For(ctx, workerkind.Interval) == nil {
			announceReport(ctx)
			if r.report(ctx, r.State()) {
				return
			}
		}
	})
	return r.Work(ctx)
}

// report sends one report, and returns whether another process has the turn.
func (r *reporter) report(ctx context.Context, state State) bool {
	timed, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	answer, err := r.cluster.ReportWorker(timed, r.request(state))
	standby := r.standby && time.Since(r.answered) < workerkind.Silence
	switch {
	case err == nil:
		standby = r.TakesTurns && answer.GetStandby()
		r.answered = time.Now()
		r.warned = false
		r.lag.newest = answer.GetNewestSequence()
	case ctx.Err() != nil:
	case !r.warned:
		r.warned = true
		r.Logger.Warn("the leader does not get this process's reports, so ballast status does not show the process", "error", err)
	}
	if standby && !r.standby {
		r.Logger.Info("another process does the work, so this one stands by")
	}
	if r.standby && !standby {
		r.Logger.Info("no other process is doing the work, so this one takes over")
	}
	r.standby = standby
	return standby
}

func (r *reporter) request(state State) *ballastv1.ReportWorkerRequest {
	p := &ballastv1.WorkerProcess{
		Id: r.id, Host: line(r.host, workerkind.MaxText), Version: version.String(), Standby: state.Standby,
		LagSeconds: uint32(max(state.Lag, 0) / time.Second), Problem: problemLine(state.Problem),
		CertificateEnds: endsSoon(r.Certificate),
	}
	if state.Position != nil && !state.Standby {
		entries, waited := r.lag.at(*state.Position, r.Bursts)
		p.LagEntries = entries
		p.LagSeconds = max(p.LagSeconds, uint32(waited/time.Second))
	} else {
		r.lag = lag{}
	}
	name := r.Name
	if most := workerkind.MaxName(r.Kind); name != line(name, most) {
		name = fmt.Sprintf("%s~%.4x", line(name, most-9), sha256.Sum256([]byte(name)))
	}
	return &ballastv1.ReportWorkerRequest{Kind: r.Kind, Name: name, Process: p, TakesTurns: r.TakesTurns}
}

// sayStopped lets a standby take over at once.
func (r *reporter) sayStopped(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastTimeout)
	defer cancel()
	last := r.request(State{})
	last.Stopped = true
	if _, err := r.cluster.ReportWorker(ctx, last); err != nil {
		r.Logger.Debug("the leader was not told that this process stops", "error", err)
	}
}

// line returns text as one line of at most so many bytes.
func line(text string, most int) string {
	text = strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}

// problemLine fits a problem into a report. It cuts between words, and shows the cut.
func problemLine(problem string) string {
	const more = " ..."
	if problem = line(problem, len(problem)); len(problem) <= workerkind.MaxText {
		return problem
	}
	kept := line(problem, workerkind.MaxText-len(more)+1)
	if words, _, found := strings.CutLast(kept, " "); found {
		return words + more
	}
	return line(kept, workerkind.MaxText)
}
