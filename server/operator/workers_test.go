package operator_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/proposal"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// sinkServices returns the sink and worker services of a leader at a cluster version.
func sinkServices(t *testing.T, version uint32) (*servertest.Member, *operator.Sinks, *operator.Workers) {
	m := servertest.NewForOldData(t, version)
	sinks := operator.New(m.OperatorConfig).Sinks(m.OperatorConfig.Commands.(operator.SinkCommands), m.Fsm)
	return m, sinks, sinks.Workers()
}

func saveSink(ctx context.Context, sinks *operator.Sinks, s *ballastv1.Sink) (*ballastv1.SaveSinkResponse, error) {
	return sinks.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: s})
}

func reportOf(kind, name string) *ballastv1.ReportWorkerRequest {
	return &ballastv1.ReportWorkerRequest{Kind: kind, Name: name, Process: &ballastv1.WorkerProcess{Id: "1", Host: "web-1", Version: "3.1"}}
}

func TestASinkOfAnUnknownKindKeepsItsLeaseAndReports(t *testing.T) {
	_, sinks, workers := sinkServices(t, proposal.Version7)
	ctx := fakes.Context(t)
	kind, name := "pulsar-2-blobs", strings.Repeat("n", 48) // both as long as they may be
	first, err := saveSink(ctx, sinks, &ballastv1.Sink{Name: kind + "/" + name, Holder: "one", Lease: int64(time.Minute)})
	if err != nil || !first.GetSaved() {
		t.Fatalf("%v, %v", first, err)
	}
	if renewed, err := saveSink(ctx, sinks, first.GetSink()); err != nil || !renewed.GetSaved() {
		t.Fatalf("renewing: %v, %v", renewed, err)
	}
	first.Sink.Holder = "two"
	if taken, err := saveSink(ctx, sinks, first.GetSink()); err != nil || taken.GetSaved() {
		t.Errorf("a process that missed the renewal: %v, %v", taken, err)
	}
	list, err := sinks.ListSinks(ctx, &ballastv1.ListSinksRequest{})
	if err != nil || len(list.GetSinks()) != 1 || list.GetSinks()[0].GetHolder() != "one" {
		t.Errorf("the sinks: %v, %v", list, err)
	}
	wantProcesses := func(n int) {
		t.Helper()
		if w := workers.Known(); len(w) != 1 || w[0].GetKind() != kind || w[0].GetName() != name || len(w[0].GetProcesses()) != n {
			t.Errorf("the workers are %v, want one with %d processes", w, n)
		}
	}
	wantProcesses(0)
	if _, err := workers.ReportWorker(ctx, reportOf(kind, name)); err != nil {
		t.Fatal(err)
	}
	wantProcesses(1)
}

func TestNamesOfUnknownSinksAreChecked(t *testing.T) {
	_, sinks, workers := sinkServices(t, proposal.Version7)
	ctx := fakes.Context(t)
	for _, bad := range [][2]string{
		{"", "a"},
		{"Pulsar", "a"},
		{"2pulsar", "a"},
		{"pul sar", "a"},
		{"pulsar\n", "a"},
		{strings.Repeat("k", 15), "a"},
		{"pulsar", ""},
		{"pulsar", "a/b"},
		{"pulsar", "a b"},
		{"pulsar", strings.Repeat("n", 49)},
	} {
		_, err := saveSink(ctx, sinks, &ballastv1.Sink{Name: bad[0] + "/" + bad[1]})
		fakes.FailureOf(t, err, codes.InvalidArgument)
		_, err = workers.ReportWorker(ctx, reportOf(bad[0], bad[1]))
		fakes.FailureOf(t, err, codes.InvalidArgument)
	}
	// These records belong to known kinds that keep no position there.
	for _, name := range []string{"archiver/a", "postgres/a", "topup/all", "webhook/a"} {
		_, err := saveSink(ctx, sinks, &ballastv1.Sink{Name: name})
		fakes.FailureOf(t, err, codes.InvalidArgument)
	}
	report := reportOf("pulsar", "a")
	report.Process.Version = ""
	_, err := workers.ReportWorker(ctx, report)
	fakes.FailureOf(t, err, codes.InvalidArgument)
}

// A member of 0.7.0 cannot read a proposal with a destination. A renewal must still write nothing.
func TestDestinationIsStoredFromVersion8On(t *testing.T) {
	for version, want := range map[uint32]uint64{proposal.Version7: 0, proposal.Version8: 42} {
		m, sinks, _ := sinkServices(t, version)
		before := m.Raft.CommitIndex()
		sink := &ballastv1.Sink{Name: "kafka/events"}
		for range 2 {
			sink.Destination = &ballastv1.SinkDestination{Fingerprint: 42}
			answer, err := saveSink(fakes.Context(t), sinks, sink)
			sink = answer.GetSink()
			if err != nil || !answer.GetSaved() || sink.GetDestination().GetFingerprint() != want {
				t.Fatalf("version %d: %v, %v", version, answer, err)
			}
		}
		if writes := m.Raft.CommitIndex() - before; writes != 1 {
			t.Errorf("version %d: the sink was written %d times", version, writes)
		}
	}
}
