package clusterplan

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
)

const (
	formedFile = "formed.json"
	// freshFor is how long a plan counts as new. An older one may be a copy from before its cluster
	// was formed, such as a checkout.
	freshFor = 24 * time.Hour
	// archiveTimeout limits the look into the archive.
	archiveTimeout = 30 * time.Second

	restoreAdvice = "restore it with ballast cluster restore, or bring its disks back (docs/runbooks/blank-member.md)"
)

// formed is the record that a plan's cluster was allowed to form.
type formed struct {
	// Founders has the server ids until the cluster is seen, so that an interrupted run can
	// continue. A member that loses its disk gets another id.
	Founders []string `json:"founders,omitempty"`
}

func (f *Former) record(founders []string) error {
	w := writer{out: f.Dir}
	if err := w.putJSON(formedFile, formed{founders}); err != nil {
		return fmt.Errorf("cannot record that the cluster was formed; the plan's directory must be writable: %w", err)
	}
	return nil
}

// ErrMayHaveRun means that only an operator can say whether the cluster is new.
var ErrMayHaveRun = errors.New("this cluster may have run before")

// CheckNew returns the refusal that Form would give for blank members, before any is installed.
func (f *Former) CheckNew(ctx context.Context) error {
	if err := f.open(); err != nil {
		return err
	}
	var earlier formed
	if readJSON(filepath.Join(f.Dir, formedFile), &earlier) != nil || earlier.Founders == nil {
		earlier.Founders = []string{"not installed yet"}
	}
	return f.checkFirstDay(ctx, earlier.Founders)
}

// checkFirstDay returns an error unless these blank members are a new cluster, and not a lost one.
// They cannot know that themselves, so it asks what outlives them: the plan and the archive.
func (f *Former) checkFirstDay(ctx context.Context, founders []string) error {
	var earlier formed
	path := filepath.Join(f.Dir, formedFile)
	switch err := readJSON(path, &earlier); {
	case err == nil && slices.Equal(earlier.Founders, founders):
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("all members are blank, but %s says that this cluster existed before: %s", path, restoreAdvice)
	}
	histories, doubt := f.histories(ctx)
	switch {
	case len(histories) > 0:
		return fmt.Errorf("all members are blank, but the archive has a cluster in it (%s): %s. A new cluster needs an empty archive",
			histories[0].Cluster, restoreAdvice)
	case doubt != nil:
		doubt = fmt.Errorf("the archive cannot be read from here (%w)", doubt)
	case f.Now.Sub(f.plan.PlannedAt).Abs() > freshFor:
		doubt = errors.New("the plan is more than a day old")
	case !f.plan.InPlace && !strings.HasPrefix(f.workers[Archive].Target, "s3://"):
		// The plan may have been made again, and an empty folder may not be the one of the hosts.
		doubt = errors.New("the plan has no archive in a bucket to check for an earlier cluster")
	}
	if today := f.Now.UTC().Format(time.DateOnly); doubt != nil && f.NewOn != today {
		return fmt.Errorf("%w: %w. If the cluster has run before, %s. "+
			"If the cluster is new, add --new-on %s", ErrMayHaveRun, doubt, restoreAdvice, today)
	}
	return nil
}

// histories returns what the planned archive has.
func (f *Former) histories(ctx context.Context) ([]archive.History, error) {
	settings, planned := f.workers[Archive]
	if !planned {
		return nil, nil
	}
	if settings.UsesRole() {
		return nil, errors.New("only the hosts have the role that gives access to the bucket")
	}
	s, err := store.Open(settings.Target, func(name string) (string, bool) {
		value, set := settings.Env[name]
		if settings.Files[value] != nil { // such as AWS_CA_BUNDLE
			value = filepath.Join(f.Dir, f.plan.folderOf(hostsOf(f.workers, Archive, f.plan.Hosts)[0]), WorkersFolder, Archive, value)
		}
		return value, set
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, archiveTimeout)
	defer cancel()
	return archive.Histories(ctx, s)
}
