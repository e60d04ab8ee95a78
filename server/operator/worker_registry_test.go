package operator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOneCallerCannotFillTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r WorkerRegistry
		report := func(caller string, id int) error {
			r.Lead(1)
			_, err := r.Report(caller, &ballastv1.ReportWorkerRequest{Process: &ballastv1.WorkerProcess{Id: fmt.Sprint(id)}})
			return err
		}
		for id := range maxOfCaller + 1 {
			if err := report("noisy", id); (err != nil) != (id == maxOfCaller) {
				t.Fatalf("process %d: %v", id, err)
			}
		}
		if report("noisy", 0) != nil || report("quiet", 0) != nil {
			t.Error("a known process or another caller is refused")
		}
		time.Sleep(workerkind.Silence)
		if err := report("noisy", maxOfCaller); err != nil {
			t.Errorf("silent processes still count: %v", err)
		}
	})
}
