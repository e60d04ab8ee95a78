package archiver

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
)

func TestTrialsContinueTheArchivesSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		recorded := begun.Add(-20 * time.Hour)
		var tried []string
		worker := &trials{every: 24 * time.Hour, logger: hclog.NewNullLogger()}
		worker.recorded = func(context.Context) (time.Time, error) { return recorded, nil }
		worker.try = func(context.Context) error {
			tried = append(tried, time.Since(begun).String())
			if failed := worker.state().Problem != ""; failed != (len(tried) == 2 || len(tried) == 3) {
				t.Errorf("before trial %d: %+v", len(tried), worker.state())
			}
			if len(tried) < 3 {
				return errors.New("damaged")
			}
			recorded = time.Now()
			return nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Hour)
		defer cancel()
		if err := worker.run(ctx); err != nil || !slices.Equal(tried, []string{"4h0m0s", "4h0m5s", "4h0m15s", "28h0m15s"}) {
			t.Errorf("trials after %v: %v", tried, err)
		}
	})
}

func TestAnEmptyArchiveIsNoProblemAtFirst(t *testing.T) {
	empty, err := store.Open(t.TempDir(), os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		worker := &trials{every: 24 * time.Hour, logger: hclog.NewNullLogger()}
		worker.recorded = func(ctx context.Context) (time.Time, error) { return newestTrial(ctx, empty, uuid.Nil()) }
		worker.try = func(context.Context) error { return errors.New("there is nothing to restore") }
		for _, runs := range []time.Duration{time.Minute, 2 * firstBaseTime} {
			ctx, cancel := context.WithTimeout(t.Context(), runs)
			err := worker.run(ctx)
			cancel()
			if problem := worker.state().Problem; err != nil || (problem != "") != (runs > firstBaseTime) {
				t.Errorf("after %v: %q, %v", runs, problem, err)
			}
			if lag := worker.state().Lag; lag != runs {
				t.Errorf("after %v without a good trial, the lag is %v", runs, lag)
			}
		}
	})
}

func TestADrillsTrialDoesNotCountForProduction(t *testing.T) {
	s, err := store.Open(t.TempDir(), os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	production, drill := uuid.UUID{1}, uuid.UUID{2}
	yesterday := time.Now().Add(-24 * time.Hour)
	for cluster, at := range map[uuid.UUID]time.Time{production: yesterday, drill: time.Now()} {
		a := &archive.Archive{Store: s, History: archive.History{Cluster: cluster}}
		if err := a.RecordTrial(t.Context(), at, archive.Point{}); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := newestTrial(t.Context(), s, production); err != nil || !got.Equal(yesterday) {
		t.Errorf("production's newest trial is at %v: %v", got, err)
	}
}
