package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fsm/laws compares previews with answers for all kinds. This test adds what the leader does around
// the state: codes, time zones, history, effects and the test clock.
func TestAPreviewEqualsItsAnswerOnTheWire(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	const ann = "account-0"
	plan := func(amount, price int64) *operation {
		return &operation{Kind: &ballastv1.Operation_SetAllowance{SetAllowance: &ballastv1.SetAllowance{
			Account: ann, Amount: amount, Every: "month", Timezone: "Asia/Tokyo", Price: &price, Prorate: new(true),
		}}}
	}
	newZone := &operation{Kind: &ballastv1.Operation_SetVelocity{SetVelocity: &ballastv1.SetVelocity{
		Account: ann, CalendarCaps: []*ballastv1.CalendarCap{{Period: "day", Limit: 1, Timezone: "America/Lima"}},
	}}}
	policy := &operation{Kind: &ballastv1.Operation_SetTopUpPolicy{SetTopUpPolicy: &ballastv1.SetTopUpPolicy{
		Account: "account-1", Threshold: 1, Amount: 20e6, BackOff: int64(time.Hour), KeyLifetime: int64(time.Hour),
	}}}
	var got []string
	for i, unit := range [][]*operation{
		{plan(10e6, 10e6)},
		{plan(30e6, 20e6)},
		{client.NewDebit(ann, 1e6)},
		{client.NewDebit(ann, 1e9)},
		client.Group(newZone, client.NewDebit(ann, 2)),
		{client.NewRefundPart("2-0", 5)},
		{policy},
		{client.NewSetLabels(ann, nil, []string{"plan"})},
	} {
		_, err := b.client.AdvanceClock(b.ctx(), 10*24*time.Hour)
		must(t, err)
		for j, op := range unit {
			op.Id = fmt.Sprintf("%d-%d", i, j)
		}
		for _, isRetry := range []bool{false, true} {
			before, err := b.client.Operator().LeaderStatus(b.ctx())
			must(t, err)
			preview, err := b.client.Preview(b.ctx(), unit...)
			must(t, err)
			after, err := b.client.Operator().LeaderStatus(b.ctx())
			must(t, err)
			if after.GetJournalLength() != before.GetJournalLength() {
				t.Errorf("the preview of %v has written an entry", unit)
			}
			results, err := b.client.Submit(b.ctx(), unit...)
			must(t, err)
			if !isRetry {
				last := results[len(results)-1]
				got = append(got, fmt.Sprintf("%s effect=%v top-ups=%d",
					opinfo.CodeInWords(last.GetCode()), last.GetEffect() != nil, len(preview.GetTopUps())))
			}
			for j, want := range results {
				if !isRetry {
					want.Sequence = 0
				}
				if !proto.Equal(preview.GetResults()[j], want) || want.GetReplayed() != isRetry {
					t.Errorf("%v:\npreviewed %v\n answered %v", unit[j], preview.GetResults()[j], want)
				}
			}
		}
	}
	want := []string{
		"applied effect=true top-ups=0", "applied effect=true top-ups=0", "applied effect=false top-ups=0",
		"insufficient funds effect=false top-ups=0", "velocity exceeded effect=false top-ups=0", "applied effect=true top-ups=0",
		"applied effect=false top-ups=1", "applied effect=true top-ups=0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the answers are %q, want %q", got, want)
	}
}
