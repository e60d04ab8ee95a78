package operator_test

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestTheRaiseWaitsForOldSinks(t *testing.T) {
	for _, c := range []struct {
		kind, release string
		wanted        uint32
		raises        bool
	}{
		{"postgres", "0.14.0", 0, false},
		{"webhook", "0.14.1+1d61376c", 0, false},
		{"postgres", "0.14.0", format.Version14, true},
		{"postgres", "0.15.0", 0, true},
		{"topup", "0.14.0", 0, true},
	} {
		m, ctx := servertest.NewForOldData(t, format.Version13), fakes.Context(t)
		cfg := m.OperatorConfig
		cfg.Self.NewestVersion = format.Version14
		o := operator.New(cfg)
		report := reportOf(c.kind, "books")
		report.Process.Version = c.release
		if _, err := o.Sinks(cfg.Commands.(operator.SinkCommands), m.Fsm).Workers().ReportWorker(ctx, report); err != nil {
			t.Fatal(err)
		}
		_, err := o.RaiseClusterVersion(ctx, &ballastv1.RaiseClusterVersionRequest{Version: c.wanted})
		if raised := m.Fsm.ClusterVersion() == format.Version14; raised != c.raises || (err == nil) != c.raises {
			t.Errorf("%+v: raised %t, %v", c, raised, err)
		} else if !c.raises && !strings.Contains(err.Error(), c.kind+" books runs "+c.release+" on web-1") {
			t.Errorf("%+v: the sink is not named: %v", c, err)
		}
	}
}
