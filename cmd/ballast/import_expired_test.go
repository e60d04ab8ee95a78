package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestImportDoesNotRepeatRowsWhoseHistoryHasExpired(t *testing.T) {
	const week = 7 * 24 * time.Hour
	m := servertest.NewForBulk(t)
	m.Open(t, "ann", "filler")
	m.Submit(t, "APPLIED", fakes.Credit("pay-1", "ann", 5025))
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
	if _, err := m.Operator.SetSettings(t.Context(), &ballastv1.SetSettingsRequest{Settings: settings}); err != nil {
		t.Fatal(err)
	}
	m.Expire(t)

	s := &session{t: t, endpoint: m.Listen(t), in: "id,account,kind,amount\npay-1,ann,credit,50.25\n"}
	r := s.run("import", "-", "--ledger", "usd", "--state", filepath.Join(t.TempDir(), "state"))
	if r.code != cli.ExitUsage || !strings.Contains(r.err, "--accept expired") {
		t.Errorf("%+v", r)
	}
}
