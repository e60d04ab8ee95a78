package integrity

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// LoadStaged is Load for the leader's snapshot that the previous run has staged on disk. The log
// must end before that snapshot. After an error, the member still has its own snapshot: call Load.
func (ld *Loader) LoadStaged(ctx context.Context, cfg LoaderConfig, index uint64, manifest []byte) (err error) {
	ld.cfg = cfg
	if ld.note, err = cfg.Dir.Corruption(); err != nil {
		return err
	}
	store, err := snapshots.Open(cfg.FS, cfg.Dir.Snapshots())
	if err != nil {
		return fmt.Errorf("open the snapshots: %w", err)
	}
	to := ld.raftStore(store)
	defer func() {
		// The outcome is decided, and the next opening finds the same files.
		if err := errors.Join(to.Close(), store.Close()); err != nil {
			cfg.Logger.Warn("the snapshots could not be closed", "error", err)
		}
	}()
	began := time.Now()
	defer ld.Loading.Begin(index)()
	err = to.LoadStaged(ctx, manifest, func(p pull.Progress) {
		ld.Steps.Add(1)
		ld.Loading.Note(pull.Progress{Phase: "loading", PagesTotal: p.PagesTotal, PagesDone: p.PagesDone})
	})
	if err != nil {
		return err
	}
	cfg.Logger.Info("the leader's snapshot is loaded", "index", index, "took", time.Since(began).String())
	return nil
}
