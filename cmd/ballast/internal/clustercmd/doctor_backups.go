package clustercmd

import (
	"slices"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// neverBackedUp reports whether a planned cluster has no archiver, and no member has recorded a
// backup. It returns false if that cannot be known.
func neverBackedUp(view *statusView, e *doctor.Evidence) bool {
	isArchiver := func(w *ballastv1.Worker) bool { return w.GetKind() == workerkind.Archiver }
	isPlanned := func(v *ballastv1.ConfigurationValue) bool {
		return v.GetKey() == "permit" && v.GetValue() == "operator"
	}
	if e.Callers.Workers == nil || slices.ContainsFunc(e.Callers.Workers.GetWorkers(), isArchiver) {
		return false
	}
	for i, m := range view.Members {
		if !slices.ContainsFunc(e.Members[i].Examination.GetConfiguration(), isPlanned) {
			return false
		}
		if status := m.asked.Status; status == nil || status.LastBackup == nil || status.GetLastBackup() > 0 {
			return false
		}
	}
	return true
}
