package pgmove

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestAComparisonReadsTheHistoryThatIsKept(t *testing.T) {
	const week = 7 * 24 * time.Hour
	m := servertest.NewForBulk(t)
	m.Open(t, "ann", "filler")
	m.Submit(t, "APPLIED", fakes.Credit("expired", "ann", 5025))
	for range 3 {
		for batch := range 10 { // history expires in whole segments
			var ops []*ballastv1.Operation
			for i := range 100 {
				ops = append(ops, m.Stamped(fakes.Credit(fmt.Sprintf("%200s", fmt.Sprint(m.Now.Unix(), batch, i)), "filler", 1)))
			}
			m.Submit(t, strings.TrimSpace(strings.Repeat("APPLIED ", len(ops))), ops...)
		}
		m.Pass(t, 2*week)
	}
	settings := &ballastv1.Settings{JournalRetentionTime: durationpb.New(week)}
	_, err := m.Operator.SetSettings(t.Context(), &ballastv1.SetSettingsRequest{Settings: settings})
	testcheck.Must(t, err)
	m.Expire(t)
	m.Submit(t, "APPLIED", m.Stamped(fakes.Credit("kept", "filler", 1)))

	c, err := client.New([]string{m.Listen(t)}, client.WithTimeout(time.Minute))
	testcheck.Must(t, err)
	defer c.Close()
	expired, kept := &tableRow{}, &tableRow{}
	k := &comparison{
		Move: &Move{ledger: "usd", position: &client.Position{Sequence: math.MaxUint64}, timeout: time.Minute},
		byID: map[string]*tableRow{"expired": expired, "kept": kept}, balances: map[string]string{},
	}
	testcheck.Must(t, k.readLedger(t.Context(), c))
	if expired.inLedger || !kept.inLedger || k.balances["ann"] != "50.25" {
		t.Errorf("expired: %v, kept: %v, balances: %v", expired, kept, k.balances)
	}
}
