package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func callerStories() []story {
	type process = ballastv1.WorkerProcess
	worker := func(processes ...*process) func(*Evidence, []*Member) {
		return func(e *Evidence, _ []*Member) {
			daily := &ballastv1.Worker{Kind: "trial-restore", Processes: []*process{{Version: "0.5.0", LagSeconds: 80_000}}}
			books := &ballastv1.Worker{Kind: "postgres", Name: "books", Processes: processes}
			e.Callers = Callers{LeaderVersion: "0.5.0+abc", Workers: &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{daily, books}}}
		}
	}
	in := func(d time.Duration) int64 { return at.Add(d).UnixNano() }
	token := func(expires, ends time.Duration) func(*Evidence, []*Member) {
		return func(e *Evidence, _ []*Member) {
			e.Callers.Tokens = []*ballastv1.Token{{Name: "fresh", Expires: in(90 * day)}, {Name: "shop", Expires: in(expires), EndsSoon: in(ends)}}
		}
	}
	restored := func(e *Evidence, _ []*Member) {
		e.Callers.Precautions = &ballastv1.GetPrecautionsResponse{WorkersWait: true}
	}
	stopped := &process{Version: "0.5.0", Standby: true, Problem: workerkind.StoppedProblem("postgres")}
	return []story{
		{"workers-wait", Note, "", "restored under another id", restored, nil},
		{"worker-down", Warning, "", "postgres books has no active process", worker(), nil},
		{"worker-down", Warning, "", "has no active process", worker(&process{Version: "0.5.0", Standby: true}), nil},
		{"worker-down", Warning, "", "was stopped by an operator", worker(stopped), nil},
		{"worker-behind", Warning, "", "10m0s behind", worker(&process{Version: "0.5.0", LagSeconds: 600}), nil},
		{"worker-behind", Warning, "", "no route", worker(&process{Version: "0.5.0", Problem: "no route"}), nil},
		{"worker-version", Warning, "", "runs an unknown release", worker(&process{}), nil},
		{"worker-certificate-ending", Warning, "", "in 3 days", worker(&process{Version: "0.5.0", CertificateEnds: in(3 * day)}), nil},
		{"tokens-off", Warning, "", "all tokens are still off", func(e *Evidence, _ []*Member) {
			e.Callers.Tokens = []*ballastv1.Token{{Name: "shop", Expires: in(90 * day), Unconfirmed: true}}
		}, nil},
		{"token-ending", Warning, "", "the token shop expires in 9 days", token(9*day, 9*day), nil},
		{"token-ending", Critical, "", "an old secret of the token shop", token(90*day, time.Hour), nil},
	}
}

func TestASinkOfAnUnknownKindMayRunAnyVersion(t *testing.T) {
	running := &ballastv1.Worker{Kind: "pulsar", Name: "events", Processes: []*ballastv1.WorkerProcess{{Version: "3.1"}}}
	retired := &ballastv1.Worker{Kind: "pulsar", Name: "old"}
	c := &diagnosis{Evidence: &Evidence{Callers: Callers{
		LeaderVersion: "0.7.0", Workers: &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{running, retired}},
	}}}
	checkCallers(c)
	if len(c.found) != 1 || !strings.Contains(fmt.Sprint(c.found[0]), "ballast sink delete pulsar/old") {
		t.Errorf("%+v", c.found)
	}
}

func TestOnlyAnUnfinishedRestoreNamesFinishRestore(t *testing.T) {
	waiting := conditions.OfRestore(false)
	e := well()
	e.Callers = Callers{
		Precautions: &ballastv1.GetPrecautionsResponse{Origin: "old", WorkersWait: true, KeepsId: new(true)},
		Tokens:      []*ballastv1.Token{{Name: "shop", Unconfirmed: true}},
		Workers: &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{
			{Kind: "webhook", Name: "mail", Processes: []*ballastv1.WorkerProcess{{Standby: true, Problem: waiting.String()}}},
			{Kind: "webhook", Name: "mail" + workerkind.UrgentSuffix},
		}},
	}
	if found := judge(e); len(found) != 1 || !strings.Contains(found[0].String(), "1 token is off: run ballast cluster finish-restore") {
		t.Errorf("while the restore is unfinished, it finds %v", found)
	}
	e.Callers.Precautions = &ballastv1.GetPrecautionsResponse{Origin: "old"} // as after a split
	e.Callers.Tokens = append(e.Callers.Tokens, &ballastv1.Token{Name: "shop-eu"})
	e.Callers.Workers.Workers = []*ballastv1.Worker{{Kind: "webhook", Name: "mail"}}
	if found := judge(e); len(found) != 1 || strings.Contains(found[0].String(), "finish-restore") {
		t.Errorf("afterwards, it finds %v", found)
	}
}

func TestAnArchiverWithoutAnActiveProcessIsFoundDuringARestore(t *testing.T) {
	archiver := &ballastv1.Worker{Kind: workerkind.Archiver, Name: "bucket", Processes: []*ballastv1.WorkerProcess{{Standby: true}}}
	c := &diagnosis{Evidence: &Evidence{Callers: Callers{
		Precautions: &ballastv1.GetPrecautionsResponse{WorkersWait: true},
		Workers:     &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{archiver}},
	}}}
	checkCallers(c)
	if len(c.found) != 1 || !strings.Contains(c.found[0].What, "has no active process") {
		t.Errorf("%+v", c.found)
	}
}
