package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"uuid"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
)

// target is a store with at least one history.
type target struct {
	store     store.Store
	keys      archive.Keys
	histories []archive.History
}

// choice says which history to read. With a name, the other fields do not matter.
type choice struct {
	name string
	// cluster is preferred if the target has several. until is the wanted moment.
	cluster uuid.UUID
	until   archive.Until
	// restores says that a cluster will be made of it, so no history may have more of its data.
	restores bool
}

// open lists the history at a target that --history names, or else the wanted one.
func (f *archiveFlags) open(ctx context.Context, io stdio, path string, wanted choice) (*archive.Catalog, error) {
	t, err := f.openTarget(ctx, io, path)
	if err != nil {
		return nil, err
	}
	wanted.name = f.history
	return t.choose(ctx, io, wanted)
}

func (f *archiveFlags) openTarget(ctx context.Context, io stdio, path string) (t target, err error) {
	f.sayZone(io)
	if t.keys, err = archive.DecryptWith(f.identities); err != nil {
		return t, fmt.Errorf("--identity: %w", err)
	}
	if t.store, err = store.Open(path, io.lookupEnv); err != nil {
		return t, err
	}
	if t.histories, err = archive.Histories(ctx, t.store); err == nil && len(t.histories) == 0 {
		err = archive.ErrEmpty
	}
	return t, err
}

func (t target) catalog(ctx context.Context, h archive.History) (*archive.Catalog, error) {
	return (&archive.Archive{Store: t.store, History: h, Keys: t.keys}).Catalog(ctx)
}

// clustersToTry returns this cluster if the target has it, and otherwise all clusters.
func (t target) clustersToTry(own uuid.UUID) (clusters []uuid.UUID) {
	for _, h := range archive.Prefer(t.histories, own) {
		clusters = append(clusters, h.Cluster)
	}
	return slices.Compact(clusters)
}

// choose lists the wanted history. If it is unclear which one that is, the error describes all.
func (t target) choose(ctx context.Context, io stdio, wanted choice) (*archive.Catalog, error) {
	catalog, err := t.find(ctx, wanted)
	switch {
	case len(t.histories) == 1:
	case err == nil:
		fmt.Fprintf(io.err, "reading history %s, one of %d; --history chooses another\n", catalog.History, len(t.histories))
		if wanted.restores || wanted.name != "" {
			t.warnOfLater(ctx, io, catalog)
		}
	default:
		if table, unreadable := t.describe(ctx); unreadable == nil {
			err = fmt.Errorf("%w\n%s", err, table)
		}
	}
	return catalog, err
}

// warnOfLater describes all histories if one of them outlasts the chosen one. Another history that
// cannot be read does not stop a restore.
func (t target) warnOfLater(ctx context.Context, io stdio, chosen *archive.Catalog) {
	if later, _ := chosen.Later(ctx, t.histories); len(later) > 0 {
		table, _ := t.describe(ctx)
		fmt.Fprintf(io.err, "warning: the history %s is not the one that ends last, so check that it has the data that you want\n%s\n",
			chosen.History, table)
	}
}

func (t target) find(ctx context.Context, wanted choice) (*archive.Catalog, error) {
	history, err := archive.Choose(t.histories, wanted.name, wanted.cluster)
	if err != nil {
		return nil, err
	}
	catalog, err := t.catalog(ctx, history)
	switch {
	case err != nil || wanted.name != "":
		return catalog, err
	case wanted.until.Time.IsZero():
		err = catalog.CheckLatest(ctx, t.histories)
	default:
		catalog, err = catalog.At(ctx, t.histories, wanted.until.Time)
	}
	if err != nil {
		return nil, err
	}
	neighbours, err := catalog.Neighbours(ctx, t.histories, nil, nil)
	lost := neighbours.Predecessors
	if err == nil && len(lost) == 0 && wanted.restores {
		lost, err = catalog.Displaced(ctx, t.histories)
	}
	if len(lost) > 0 {
		return nil, fmt.Errorf("the history %s began after another had ended, so it may be an empty cluster that took the place of "+
			"a lost one (%s): choose with --history", catalog.History, archive.Ends(lost))
	}
	if err == nil && wanted.restores {
		err = t.checkEntries(ctx, catalog)
	}
	if err == nil && wanted.restores && wanted.until == (archive.Until{}) {
		err = t.checkSuccessors(ctx, catalog)
	}
	return catalog, err
}

// checkSuccessors returns an error if the chosen history went on under another id.
func (t target) checkSuccessors(ctx context.Context, chosen *archive.Catalog) error {
	successors, err := chosen.Successors(ctx, t.histories)
	if len(successors) > 0 {
		return fmt.Errorf("another cluster seems to continue the history %s with later entries (%s): choose with --history",
			chosen.History, archive.Ends(successors))
	}
	return err
}

// checkEntries returns an error if the chosen history has no entries, and another one has some.
func (t target) checkEntries(ctx context.Context, chosen *archive.Catalog) error {
	if chosen.Newest().Sequence > 0 {
		return nil
	}
	for _, h := range t.histories {
		other, err := t.catalog(ctx, h)
		if err != nil {
			return err
		}
		if other.Newest().Sequence > 0 {
			return fmt.Errorf("the history %s has no entries, but %s has: choose with --history", chosen.History, h)
		}
	}
	return nil
}

// describe returns a table of the histories. It is never narrowed, because all columns matter.
func (t target) describe(ctx context.Context) (string, error) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "HISTORY\tFROM\tTO\tENTRIES\tSIZE")
	for _, h := range t.histories {
		catalog, err := t.catalog(ctx, h)
		if err != nil {
			return "", err
		}
		windows, err := catalog.Windows(ctx)
		if err != nil {
			return "", err
		}
		end := catalog.Newest()
		from, to := "-", "-"
		if len(windows) > 0 && end.Time > 0 {
			from, to = timetext.Format(windows[0].From.Time), timetext.Format(end.Time)
		}
		fmt.Fprintf(table, "\n%s\t%s\t%s\t%d\t%s", h, from, to, end.Sequence, render.Bytes(catalog.Bytes))
	}
	err := table.Flush()
	return text.String(), err
}
