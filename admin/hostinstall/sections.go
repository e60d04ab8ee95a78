package hostinstall

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/workers/runner"
)

// Section compares one of a host's workers with the plan.
type Section struct {
	Name string
	// New means that the host does not have the section yet.
	New bool
	// Stopped means that an operator has stopped the section on this host.
	Stopped bool
	// Changes has words for what an installation would change, so that no secret is lost unseen.
	Changes []string
}

func (in *installation) sections(ctx context.Context) (all []Section, err error) {
	old, err := in.oldUnits(ctx)
	if err != nil {
		return nil, err
	}
	installed := settingsIn(textOf(in.at(filepath.Join(workersDir, clusterplan.SectionsFile))))
	planned := settingsIn(string(in.source.Files[filepath.Join(clusterplan.WorkersFolder, clusterplan.SectionsFile)]))
	for _, w := range in.source.Folder.Workers {
		has, found := installed[w.Name]
		s := Section{Name: w.Name, New: !found && in.state.Units["ballast-"+w.Name] == nil}
		stopped, unread := runner.State(in.at(workersState)).Stopped(w.Name)
		s.Stopped = stopped || slices.ContainsFunc(old, func(u oldUnit) bool { return u.section == w.Name && u.stopped })
		if !errors.Is(unread, fs.ErrNotExist) { // the package makes the directory
			err = errors.Join(err, unread)
		}
		want := planned[w.Name]
		if found && (has.Target != want.Target || has.Flags != want.Flags || !maps.Equal(has.Env, want.Env)) {
			s.Changes = append(s.Changes, "target, flags or env")
		}
		s.Changes = append(s.Changes, in.fileChanges(w, has)...)
		all = append(all, s)
	}
	for _, name := range slices.Sorted(maps.Keys(installed)) {
		if !in.source.Folder.Has(name) {
			stopped, _ := runner.State(in.at(workersState)).Stopped(name) // without the directory, nothing was stopped
			all = append(all, Section{Name: name, Stopped: stopped, Changes: []string{"DELETE the section"}})
		}
	}
	return all, err
}

// settingsIn returns the sections that a host's file runs, without their certificates.
func settingsIn(text string) (all clusterplan.Workers) {
	_, _ = toml.Decode(text, &all) // an edited file is refused before it is replaced
	for name, s := range all {
		maps.DeleteFunc(s.Env, func(variable, _ string) bool { return strings.HasPrefix(variable, "BALLAST_") })
		if s.Elsewhere {
			delete(all, name)
		}
	}
	return all
}

func (in *installation) fileChanges(w clusterplan.PlacedWorker, installed clusterplan.Worker) (changes []string) {
	for _, name := range w.Files {
		has := cmp.Or(textOf(in.at(filepath.Join(workersDir, w.Name, name))), textOf(in.at(filepath.Join("/etc/ballast-"+w.Name, name))))
		switch {
		case slices.Contains(clusterplan.CertificateFiles, name):
		case has == "", has == string(in.source.Files[filepath.Join(clusterplan.WorkersFolder, w.Name, name)]):
		case name == clusterplan.SecretFile:
			changes = append(changes, "NEW SIGNING SECRET")
		default:
			changes = append(changes, name)
		}
	}
	for _, path := range installed.Paths {
		if name := filepath.Base(path); !slices.Contains(w.Files, name) {
			changes = append(changes, "DELETE "+name)
		}
	}
	return changes
}
