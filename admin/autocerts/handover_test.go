package autocerts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/autocerts"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestWorkersGetTheirRoleAndTheirSinksAfterTheRaise(t *testing.T) {
	m, ctx := testmember.StartWithTLS(t, feature.WorkerRole-1, testmember.Host(), nil), t.Context()
	worker := m.Certified(t, tlsauth.Worker, "all")
	for _, name := range []string{"mail", "foreign"} {
		_, err := m.Certified(t, tlsauth.Reader, name).SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: &ballastv1.Sink{Name: name}})
		testcheck.Must(t, err)
	}
	handOver := func(want bool) {
		t.Helper()
		if done, err := autocerts.HandOver(ctx, m.Operator, []string{"mail"}, func(change string) { t.Log(change) }); done != want || err != nil {
			t.Fatalf("done is %v: %v", done, err)
		}
	}
	handOver(false)
	if _, err := worker.Sinks(ctx, ""); err == nil || !strings.Contains(err.Error(), "the role worker needs cluster version 14") {
		t.Errorf("a worker calls before the raise: %v", err)
	}

	_, _, err := m.Operator.Operator().RaiseClusterVersion(ctx, feature.WorkerRole)
	testcheck.Must(t, err)
	handOver(true)
	list, err := worker.Sinks(ctx, "")
	testcheck.Must(t, err)
	for _, sink := range list.GetSinks() {
		sink.Holder, sink.Lease = "new", int64(time.Minute)
		if answer, err := worker.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: sink}); answer.GetSaved() != (sink.GetName() == "mail") {
			t.Errorf("a worker takes the sink %s: %v, %v", sink.GetName(), answer, err)
		}
	}
}
