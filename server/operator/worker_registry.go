package operator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file keeps what a leader has heard from the processes beside the cluster, and lets them take
// turns. It is all in memory: a new leader learns it again from the next reports.

// Limits of processes: in all, and with one certificate or token.
const (
	maxProcesses = 1024
	maxOfCaller  = 64
)

// WorkerID identifies a worker.
type WorkerID struct{ Kind, Name string }

type processKey struct {
	worker     WorkerID
	caller, id string
}

type process struct {
	*ballastv1.WorkerProcess
	heard time.Time
}

// WorkerRegistry has the newest report of each process. The zero value is ready for use.
type WorkerRegistry struct {
	mu        sync.Mutex
	term      uint64
	since     time.Time // when this member began to lead in term
	processes map[processKey]process
}

// Lead notes that this member leads in a term. Call it before the other methods.
func (r *WorkerRegistry) Lead(term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if term > r.term {
		r.term = term
		r.since = time.Now()
		r.processes = map[processKey]process{}
	}
	maps.DeleteFunc(r.processes, func(_ processKey, p process) bool { return time.Since(p.heard) >= workerkind.Silence })
}

// Report records a caller's report, and returns whether the process stands by.
func (r *WorkerRegistry) Report(caller string, report *ballastv1.ReportWorkerRequest) (standby bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := proto.CloneOf(report.GetProcess())
	p.ProtoReflect().SetUnknown(nil) // no limit covers these
	key := processKey{WorkerID{report.GetKind(), report.GetName()}, caller, p.GetId()}
	delete(r.processes, key)
	if report.GetStopped() {
		return false, nil
	}
	ofCaller := 0
	otherWorks := false
	for k, other := range r.processes {
		if k.caller == caller {
			ofCaller++
		}
		if k.worker == key.worker && !other.GetStandby() && other.GetProblem() == "" {
			otherWorks = true
		}
	}
	if ofCaller >= maxOfCaller || len(r.processes) >= maxProcesses {
		return false, fmt.Errorf("too many worker processes are reporting: the limits are %d for one caller "+
			"and %d in all", maxOfCaller, maxProcesses)
	}
	// A process that fails keeps trying, so that its problem stays in sight.
	if report.GetTakesTurns() && p.GetProblem() == "" {
		p.Standby = otherWorks || p.GetStandby() && r.incomplete()
	}
	r.processes[key] = process{p, time.Now()}
	return p.GetStandby(), nil
}

func (r *WorkerRegistry) incomplete() bool { return time.Since(r.since) < workerkind.Silence }

// List returns the workers that report, and those that are expected to.
func (r *WorkerRegistry) List(expected []WorkerID) *ballastv1.ListWorkersResponse {
	r.mu.Lock()
	defer r.mu.Unlock()
	running := map[WorkerID][]*ballastv1.WorkerProcess{}
	for _, id := range expected {
		running[id] = nil
	}
	for key, p := range r.processes {
		running[key.worker] = append(running[key.worker], p.WorkerProcess)
	}
	list := &ballastv1.ListWorkersResponse{Incomplete: r.incomplete()}
	for id, processes := range running {
		slices.SortFunc(processes, func(a, b *ballastv1.WorkerProcess) int {
			return cmp.Or(cmp.Compare(a.GetHost(), b.GetHost()), cmp.Compare(a.GetId(), b.GetId()))
		})
		list.Workers = append(list.Workers, &ballastv1.Worker{Kind: id.Kind, Name: id.Name, Processes: processes})
	}
	slices.SortFunc(list.Workers, func(a, b *ballastv1.Worker) int {
		return cmp.Or(cmp.Compare(a.GetKind(), b.GetKind()), cmp.Compare(a.GetName(), b.GetName()))
	})
	return list
}
