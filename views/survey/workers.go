package survey

import (
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// Worker is a worker's process, or a worker that has none.
type Worker struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Host string `json:"host"`
	// State is active, standby, stopped or failed. Without a process it is missing, or unknown if
	// the leader is new.
	State   string `json:"state"`
	Version string `json:"version"`
	// LagEntries and LagSeconds are null unless it is active.
	LagEntries *uint64 `json:"lag_entries"`
	LagSeconds *uint64 `json:"lag_seconds"`
	Problem    string  `json:"problem"`
}

// Workers returns the rows of the table of workers.
func Workers(list *ballastv1.ListWorkersResponse) (rows []Worker) {
	for _, w := range list.GetWorkers() {
		if len(w.GetProcesses()) == 0 {
			none := Worker{Kind: w.GetKind(), Name: w.GetName(), State: "missing"}
			if list.GetIncomplete() {
				none.State = "unknown"
			}
			rows = append(rows, none)
		}
		for _, p := range w.GetProcesses() {
			rows = append(rows, viewProcess(w, p))
		}
	}
	return rows
}

func viewProcess(w *ballastv1.Worker, p *ballastv1.WorkerProcess) Worker {
	v := Worker{
		Kind: w.GetKind(), Name: w.GetName(), Host: p.GetHost(), State: "standby", Version: doctor.WorkerVersion(p), Problem: p.GetProblem(),
	}
	switch {
	case workerkind.IsStopped(v.Problem):
		v.State = "stopped"
	case workerkind.HasEnded(v.Problem):
		v.State = "failed"
	case !p.GetStandby():
		v.State = "active"
		v.LagEntries = new(p.GetLagEntries())
		v.LagSeconds = new(uint64(p.GetLagSeconds()))
	}
	return v
}
