package archiver

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/archive"
)

// Expire removes what no moment within keep needs. It counts back from the archive's end and not
// from the clock, so neither a wrong clock nor a dead cluster empties the archive. Bases go first,
// so that no base is ever listed without what it needs.
func Expire(ctx context.Context, catalog *archive.Catalog, keep time.Duration) error {
	oldest, err := newestWhole(ctx, catalog, catalog.Newest().Time-int64(keep))
	if err != nil {
		return err
	}
	// A new listing, with the incomplete bases too, which may yet be repaired.
	if oldest.Index > 0 {
		if catalog, err = catalog.Catalog(ctx); err != nil {
			return err
		}
	}
	var names []string
	for _, base := range catalog.Bases {
		if base.Index > 0 && base.Index < oldest.Index {
			names = append(names, base.Name())
		}
	}
	for _, l := range catalog.Logs {
		if l.End.Index < oldest.Index {
			names = append(names, l.Name())
		}
	}
	if len(names) > 0 {
		unused, err := unusedBlobs(ctx, catalog, oldest, keep)
		if err != nil {
			return fmt.Errorf("old objects are not deleted while a base cannot be read; if that base is damaged, delete it: %w", err)
		}
		names = append(names, unused...)
	}
	for _, at := range catalog.Trials[:max(len(catalog.Trials)-1, 0)] {
		if catalog.Written.Sub(at) >= keep { // a write-once bucket refuses to delete young objects
			names = append(names, archive.TrialName(at))
		}
	}
	for _, name := range names {
		if err := catalog.Delete(ctx, name); err != nil {
			return fmt.Errorf("%w; if the bucket is write-once, set --keep to more than the bucket's retention period, or to 0", err)
		}
	}
	return nil
}

// newestWhole returns the newest whole base up to a log time, or the zero one.
func newestWhole(ctx context.Context, catalog *archive.Catalog, horizon int64) (archive.BaseName, error) {
	for _, name := range slices.Backward(slices.Clone(catalog.Bases)) {
		if name.Time > horizon {
			continue
		}
		if base, err := catalog.Whole(ctx, name); err != nil || base != nil {
			return name, err
		}
	}
	return archive.BaseName{}, nil
}

// unusedBlobs returns the blobs that no base from oldest on needs. Young ones stay, because another
// archiver may be about to write their base.
func unusedBlobs(ctx context.Context, catalog *archive.Catalog, oldest archive.BaseName, keep time.Duration) (unused []string, err error) {
	needed := map[string]bool{}
	for _, name := range catalog.Bases {
		if name.Index < oldest.Index {
			continue
		}
		base, err := catalog.ReadBase(ctx, name)
		if err != nil {
			return nil, err
		}
		for _, blob := range base.Blobs() {
			needed[blob] = true
		}
	}
	for blob, written := range catalog.Blobs {
		if !needed[blob] && catalog.Written.Sub(written) >= keep {
			unused = append(unused, blob)
		}
	}
	return unused, nil
}
