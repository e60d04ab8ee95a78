// Package archive defines the format of the continuous archive: bases, which are snapshots with
// their journal, and the committed log between them. archive/README.md has the tables and
// the reasons.
//
// It knows objects, their names, and which of them a moment needs, but not what pages and entries
// mean. Package archiver writes an archive, and package replay turns one into a state.
package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"uuid"

	"github.com/ballastdb/ballast/archive/store"
)

// History identifies one line of log entries. A cluster begins another one whenever it is recovered
// or restored. Each has a folder of its own in the store.
type History struct {
	// Cluster is the lasting name, which certificates carry.
	Cluster uuid.UUID
	// Epoch is the recovery epoch.
	Epoch uint64
}

// String returns the name of the history's folder.
func (h History) String() string { return fmt.Sprintf("%s.%d", h.Cluster, h.Epoch) }

// ParseHistory parses the result of String.
func ParseHistory(text string) (h History, ok bool) {
	cluster, epoch, _ := strings.Cut(text, ".")
	h.Cluster, _ = uuid.Parse(cluster)
	h.Epoch, _ = strconv.ParseUint(epoch, 10, 64)
	return h, h.String() == text
}

// Histories lists the histories in a store, by cluster and then from the oldest to the newest.
func Histories(ctx context.Context, s store.Store) ([]History, error) {
	folders, err := s.Folders(ctx)
	if err != nil {
		return nil, err
	}
	var all []History
	for _, folder := range folders {
		if h, ok := ParseHistory(folder); ok {
			all = append(all, h)
		}
	}
	slices.SortFunc(all, func(a, b History) int {
		return cmp.Or(slices.Compare(a.Cluster[:], b.Cluster[:]), cmp.Compare(a.Epoch, b.Epoch))
	})
	return all, nil
}

// Prefer returns the histories of one cluster, or all histories if that cluster has none.
func Prefer(all []History, cluster uuid.UUID) []History {
	if own := slices.DeleteFunc(slices.Clone(all), func(h History) bool { return h.Cluster != cluster }); len(own) > 0 {
		return own
	}
	return all
}

// ErrEmpty: the store has no history.
var ErrEmpty = errors.New("there is no archive at this target: check that it is the target that ballast archive run writes to")

// Choose returns the history with this name. Without a name it returns the newest history of the
// only cluster among all, or else of the preferred cluster.
func Choose(all []History, name string, preferred uuid.UUID) (History, error) {
	if len(all) == 0 {
		return History{}, ErrEmpty
	}
	oneCluster := all[0].Cluster == all[len(all)-1].Cluster
	for _, h := range slices.Backward(all) {
		if h.String() == name || name == "" && (oneCluster || h.Cluster == preferred) {
			return h, nil
		}
	}
	if name != "" {
		return History{}, fmt.Errorf("the target has no history %q; its histories are %v", name, all)
	}
	return History{}, errors.New("the target has the archives of several clusters: " + chooseHistory)
}

// CheckLatest returns an error if another history of the catalog's cluster ends later. That happens
// if a restore was given up and the old data was started again: the highest epoch then lacks all
// that followed. It also fails if another one still ran when this one began, as beside a drill.
func (c *Catalog) CheckLatest(ctx context.Context, all []History) error {
	for _, h := range all {
		if h.Cluster != c.History.Cluster || h == c.History {
			continue
		}
		other, err := c.of(h).Catalog(ctx)
		if err != nil {
			return err
		}
		if end := other.Newest(); end.Time > c.Newest().Time {
			return fmt.Errorf("the history %s began last, but the history %s goes on to a later time (%v): %s", c.History, h, end, chooseHistory)
		}
		if outlasts(other.Newest(), c) {
			return fmt.Errorf("the history %s began while %s still ran, so it may be a drill's history "+
				"(from a test restore): %s", c.History, h, chooseHistory)
		}
	}
	return nil
}

// Archive reads and writes the objects of one history. Names are relative to its folder. Several
// goroutines may use it.
type Archive struct {
	Store   store.Store
	History History
	Keys    Keys
}

// of returns another history in the same store.
func (a *Archive) of(h History) *Archive { return &Archive{Store: a.Store, History: h, Keys: a.Keys} }

// path returns an object's name in the store.
func (a *Archive) path(name string) string { return a.History.String() + "/" + name }

// Delete removes an object.
func (a *Archive) Delete(ctx context.Context, name string) error {
	return a.Store.Delete(ctx, a.path(name))
}

// Conditional reports whether the store refuses to replace an object by accident.
func (a *Archive) Conditional(ctx context.Context) (bool, error) {
	return store.Conditional(ctx, a.Store, a.path("probe"))
}

// DamagedError means that an object is missing, is cold, or is not what was written.
type DamagedError struct {
	History History
	// Name is the object's name in its history.
	Name   string
	Reason error
}

// Error implements error.
func (e *DamagedError) Error() string { return fmt.Sprintf("%s/%s: %v", e.History, e.Name, e.Reason) }

// Finding returns the line for a report. A cold object is not called damaged, because operators
// delete those.
func (e *DamagedError) Finding() string {
	if errors.Is(e, store.ErrCold) {
		return "cold: " + e.Error()
	}
	return "damaged: " + e.Error()
}

// Unwrap returns the reason.
func (e *DamagedError) Unwrap() error { return e.Reason }

// Damaged returns the error for a damaged object.
func (a *Archive) Damaged(name string, reason error) error {
	return &DamagedError{History: a.History, Name: name, Reason: reason}
}
