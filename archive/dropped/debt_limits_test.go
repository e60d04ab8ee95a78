package dropped

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestADebtLimitWaitsForItsClusterVersion(t *testing.T) {
	const before, after = feature.FullCharges - 1, feature.FullCharges
	c := testmember.StartAt(t, before, testmember.Host(), nil)
	lossOf := func(e *ballastv1.Entry, status Status, oldVersion uint32) *Loss {
		item := &Item{Entry: e, Status: status}
		return &Loss{client: c, Old: &oldhistory.Rest{ClusterVersion: oldVersion}, Items: []*Item{item}}
	}
	ledger := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED}
	plain := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED, Limits: &ballastv1.LimitsAfter{}}
	strict := &ballastv1.Entry{Kind: plain.GetKind(), Limits: &ballastv1.LimitsAfter{ZeroDebtLimit: new(true)}}

	for name, e := range map[string]*ballastv1.Entry{"a ledger": ledger, "an account with the limit 0": strict} {
		if err := lossOf(e, Missing, after).Apply(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "raise-version") {
			t.Errorf("%s: want the advice to raise the version, got %v", name, err)
		}
	}
	for name, loss := range map[string]*Loss{
		"an account without a limit":  lossOf(plain, Missing, after),
		"a ledger that is left out":   lossOf(ledger, LeftOut, after),
		"a history without the raise": lossOf(ledger, Missing, before),
	} {
		if err := loss.checkDebtLimits(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, _, err := c.Operator().RaiseClusterVersion(t.Context(), after); err != nil {
		t.Fatal(err)
	}
	if err := lossOf(ledger, Missing, after).checkDebtLimits(t.Context()); err != nil {
		t.Errorf("after the raise: %v", err)
	}
}
