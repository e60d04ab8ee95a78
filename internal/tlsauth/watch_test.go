package tlsauth_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

func TestWatchReportsEachChangeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIssuer(t)
		files, renewed := i.issue(tlsauth.Member, "node-1", time.Now()), i.issue(tlsauth.Member, "node-1", time.Now())
		s := i.open(files)
		first := s.Certificate()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ticks, reports := make(chan time.Time), make(chan error, 10)
		go s.Watch(ctx, ticks, func(refused error) { reports <- refused })
		tick := func(times, wantReports int) {
			t.Helper()
			for range times {
				ticks <- time.Now()
			}
			synctest.Wait()
			if len(reports) != wantReports {
				t.Fatalf("%d reports, want %d", len(reports), wantReports)
			}
		}

		tick(2, 0)
		i.must(os.Rename(renewed.Certificate, files.Certificate))
		tick(1, 0) // the key may follow
		if err := s.Refusal(); err != nil {
			t.Errorf("after one tick: %v", err)
		}
		tick(5, 1)
		if err := <-reports; err == nil || s.Refusal() != err || !strings.Contains(err.Error(), "its key") || !s.Certificate().Equal(first) {
			t.Fatalf("a certificate without its key: %v", err)
		}
		i.must(os.Rename(renewed.Key, files.Key))
		tick(3, 1)
		if err := <-reports; err != nil || s.Refusal() != nil || s.Certificate().Equal(first) {
			t.Fatalf("a renewed certificate: %v", err)
		}
	})
}
