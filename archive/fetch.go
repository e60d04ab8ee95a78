package archive

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/panics"
)

// readAhead is how many objects are read at once. Most are small, so the store's latency is the
// limit. The largest have about 9 MiB.
const readAhead = 16

// Each reads objects, several at once, and passes them to use in order. It stops at the first
// error.
func Each[T any](
	ctx context.Context, names []string, read func(context.Context, string) (T, error), use func(i int, object T) error,
) error {
	type result struct {
		object T
		err    error
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var ahead []chan result
	for i := range names {
		for next := i + len(ahead); len(ahead) < readAhead && next < len(names); next++ {
			done := make(chan result, 1)
			ahead = append(ahead, done)
			reading.Go(func() {
				var object T
				err := panics.Catch(func() (err error) {
					object, err = read(ctx, names[next])
					return err
				})
				done <- result{object, err}
			})
		}
		r := <-ahead[0]
		ahead = ahead[1:]
		if r.err == nil {
			r.err = ctx.Err()
		}
		if r.err == nil {
			r.err = use(i, r.object)
		}
		if r.err != nil {
			return r.err
		}
	}
	return nil
}

// CheckAll verifies the checksum of every listed object, and that every base has its blobs. It
// takes what is damaged out of the catalog, and needs no key. An object that expires meanwhile, or
// is cold, is no damage.
func (c *Catalog) CheckAll(ctx context.Context) error {
	for _, name := range slices.Clone(c.Bases) {
		if _, err := c.Check(ctx, name.Name()); isAway(err) {
			continue
		}
		if _, err := c.Whole(ctx, name); err != nil {
			return err
		}
	}
	names := slices.Sorted(maps.Keys(c.Blobs))
	for _, l := range c.Logs {
		names = append(names, l.Name())
	}
	type finding struct{ err error }
	check := func(ctx context.Context, name string) (f finding, _ error) {
		_, f.err = c.Check(ctx, name)
		return f, nil
	}
	return Each(ctx, names, check, func(_ int, f finding) error {
		if isAway(f.err) || c.Exclude(f.err) {
			return nil
		}
		return f.err
	})
}

func isAway(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrCold)
}
