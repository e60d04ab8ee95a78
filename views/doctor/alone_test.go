package doctor

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestOneMemberIsToldWhatALostDiskCosts(t *testing.T) {
	for _, test := range []struct {
		kind     string
		process  *ballastv1.WorkerProcess
		severity conditions.Severity
		cost     string
	}{
		{workerkind.Archiver, &ballastv1.WorkerProcess{LagSeconds: 2}, conditions.Note, "the last few seconds"},
		{workerkind.Archiver, &ballastv1.WorkerProcess{LagSeconds: 90}, conditions.Warning, "the last 1m30s"},
		{workerkind.Archiver, &ballastv1.WorkerProcess{Problem: "access denied"}, conditions.Warning, "all data that"},
		{workerkind.Archiver, &ballastv1.WorkerProcess{Standby: true}, conditions.Warning, "all data that"},
		{workerkind.TrialRestore, &ballastv1.WorkerProcess{}, conditions.Warning, "all data that"},
	} {
		worker := &ballastv1.Worker{Kind: test.kind, Name: "s3://backups/bank", Processes: []*ballastv1.WorkerProcess{test.process}}
		c := &diagnosis{Evidence: &Evidence{Callers: Callers{Workers: &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{worker}}}}}
		if f := c.alone(); f.Severity != test.severity || !strings.Contains(f.What, test.cost) {
			t.Errorf("with %v, the finding is a %v: %s", worker, f.Severity, f.What)
		}
	}
}

func TestOneMemberIsToldThatItsArchiveIsAFolder(t *testing.T) {
	worker := &ballastv1.Worker{Kind: workerkind.Archiver, Name: "/srv/archive", Processes: []*ballastv1.WorkerProcess{{Host: "a"}}}
	c := &diagnosis{Evidence: &Evidence{Callers: Callers{Workers: &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{worker}}}}}
	if f := c.alone(); !strings.Contains(f.What, "the folder /srv/archive on a") || !strings.Contains(f.What, "all data") {
		t.Errorf("the finding is: %s", f.What)
	}
}
