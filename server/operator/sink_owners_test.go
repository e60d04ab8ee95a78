package operator_test

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func callerWith(t *testing.T, role tlsauth.Role, name string) context.Context {
	return tlsauth.As(fakes.Context(t), tlsauth.Identity{Role: role, Name: name})
}

// mustSave saves a changed copy of a sink, and returns what the cluster has then.
func mustSave(ctx context.Context, t *testing.T, sinks *operator.Sinks, s *ballastv1.Sink, change func(*ballastv1.Sink)) *ballastv1.Sink {
	t.Helper()
	s = proto.CloneOf(s)
	change(s)
	answer, err := saveSink(ctx, sinks, s)
	if err != nil || !answer.GetSaved() {
		t.Fatalf("saving %v: %v, %v", s, answer, err)
	}
	return answer.GetSink()
}

func heldBy(holder string) func(*ballastv1.Sink) {
	return func(s *ballastv1.Sink) { s.Holder = holder }
}

func toWorkers(s *ballastv1.Sink) { s.Owner = tlsauth.WorkersOwner }

func TestAWorkersSinkBelongsToEveryHost(t *testing.T) {
	_, sinks, workers := sinkServices(t, proposal.Version14)
	first, second := callerWith(t, tlsauth.Worker, "node-1"), callerWith(t, tlsauth.Worker, "node-2")
	sink := mustSave(first, t, sinks, &ballastv1.Sink{Name: "webhook"}, heldBy("one"))
	sink = mustSave(second, t, sinks, sink, heldBy("two"))
	if sink.GetOwner() != tlsauth.WorkersOwner {
		t.Errorf("the owner is %q", sink.GetOwner())
	}
	_, err := saveSink(callerWith(t, tlsauth.Reader, "node-1"), sinks, sink)
	fakes.FailureOf(t, err, codes.PermissionDenied)
	sink.Owner = "node-1"
	_, err = saveSink(first, sinks, sink)
	fakes.FailureOf(t, err, codes.PermissionDenied)

	foreign := mustSave(callerWith(t, tlsauth.Reader, "node-1"), t, sinks, &ballastv1.Sink{Name: "mail"}, heldBy("three"))
	if _, err = saveSink(first, sinks, foreign); err == nil || !strings.Contains(err.Error(), "sink set mail --owner role:worker") {
		t.Errorf("a worker saves the sink of a reader with the same name: %v", err)
	}
	for _, kind := range workerkind.Kinds {
		if _, err := workers.ReportWorker(first, reportOf(kind.Name, "a")); err != nil {
			t.Errorf("reporting as %s: %v", kind.Name, err)
		}
	}
}

func TestTheFormerOwnerSavesItsLastPositionAfterAHandover(t *testing.T) {
	_, sinks, _ := sinkServices(t, proposal.Version14)
	former, admin := callerWith(t, tlsauth.Reader, "webhook"), callerWith(t, tlsauth.Operator, "anna")
	before := mustSave(former, t, sinks, &ballastv1.Sink{Name: "webhook"}, heldBy("old"))
	sink := mustSave(admin, t, sinks, before, toWorkers)
	if again := mustSave(admin, t, sinks, sink, toWorkers); again.GetOwner() != "webhook,role:worker" {
		t.Fatalf("after a repeated handover, the owner is %q", again.GetOwner())
	}
	answer, err := saveSink(former, sinks, before)
	if err != nil || answer.GetSaved() {
		t.Fatalf("the holder does not learn of the new revision: %v, %v", answer, err)
	}
	sink = mustSave(former, t, sinks, answer.GetSink(), heldBy(""))

	sink = mustSave(callerWith(t, tlsauth.Worker, "node-1"), t, sinks, sink, heldBy("new"))
	if sink = mustSave(admin, t, sinks, sink, toWorkers); sink.GetOwner() != tlsauth.WorkersOwner {
		t.Errorf("a worker holds the lease, and the owner is %q", sink.GetOwner())
	}
	_, err = saveSink(former, sinks, sink)
	fakes.FailureOf(t, err, codes.PermissionDenied)
}

// After going back to the previous release, no caller could save such a sink.
func TestNoSinkIsHandedOverBeforeTheRaise(t *testing.T) {
	_, sinks, _ := sinkServices(t, proposal.Version13)
	sink := mustSave(callerWith(t, tlsauth.Reader, "webhook"), t, sinks, &ballastv1.Sink{Name: "webhook"}, heldBy("old"))
	toWorkers(sink)
	_, err := saveSink(callerWith(t, tlsauth.Operator, "anna"), sinks, sink)
	fakes.FailureOf(t, err, codes.FailedPrecondition)
}
