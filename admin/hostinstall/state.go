package hostinstall

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/BurntSushi/toml"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

const stateFile = "/etc/ballast/installed.json"

// state is what earlier runs have installed.
type state struct {
	ClusterID clusterplan.ClusterID `json:"cluster_id"`
	Name      string                `json:"name"`
	Units     map[string]*unitState `json:"units"`
}

// storedState keeps the workers' unit out of the list of units. After going back, 0.14.0 would try
// to remove that unit, and would fail because the unit is gone.
type storedState struct {
	state
	Workers *unitState `json:"workers,omitempty"`
}

type unitState struct {
	// Files has a digest for each path, which shows an edit on the host.
	Files map[string]string `json:"files"`
	// Loaded is the digest of the files that the service has read. It is written last, so that the
	// run after an interruption does the missing restart.
	Loaded string `json:"loaded"`
}

func (s *state) unit(name string) *unitState {
	if s.Units[name] == nil {
		s.Units[name] = &unitState{Files: map[string]string{}}
	}
	return s.Units[name]
}

func (in *installation) save() error {
	stored := storedState{in.state, in.state.Units[WorkersUnit]}
	stored.Units = maps.Clone(stored.Units)
	delete(stored.Units, WorkersUnit)
	data, err := json.MarshalIndent(stored, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(in.at(stateFile), data, 0o600)
}

func (in *installation) load(folder clusterplan.Folder) error {
	in.state = state{ClusterID: folder.ClusterID, Name: folder.Name, Units: map[string]*unitState{}}
	data, err := os.ReadFile(in.at(stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	stored := storedState{state: in.state}
	err = json.Unmarshal(data, &stored)
	if in.state = stored.state; stored.Workers != nil {
		in.state.Units[WorkersUnit] = stored.Workers
	}
	return err
}

// identify loads the state, and returns an error unless the folder is for this host.
func (in *installation) identify(ctx context.Context) error {
	folder := in.source.Folder
	if err := in.system.CheckAddress(ctx, folder.Host); err != nil {
		return fmt.Errorf("the folder %s is for the host %s, not for this host: %w", folder.Name, folder.Host, err)
	}
	if err := in.load(folder); err != nil {
		return fmt.Errorf("%s: %w", stateFile, err)
	}
	const reuse = "To reuse the host, purge the package, and delete what the purge lists"
	switch {
	case in.state.ClusterID != folder.ClusterID && !in.isBlank():
		return fmt.Errorf("this host is %s of cluster %s, but the folder is for %s of cluster %s: use the plan that set up this host. %s",
			in.state.Name, in.state.ClusterID, folder.Name, folder.ClusterID, reuse)
	case in.state.Name != folder.Name && in.state.Units[memberUnit] != nil && !in.isBlank():
		return fmt.Errorf("this host is %s, but the folder is for %s. If the plan has an outdated list of hosts, correct it. %s",
			in.state.Name, folder.Name, reuse)
	}
	in.state.ClusterID, in.state.Name = folder.ClusterID, folder.Name
	return nil
}

// hasData looks into the planned and the installed data directory.
func (in *installation) hasData() bool {
	installed, _ := clusterplan.ParseConfig(textOf(in.at(memberConfig))) // an invalid file names no directory
	return slices.ContainsFunc([]string{in.source.Config()["data_dir"], installed["data_dir"]}, func(dir string) bool {
		return !in.lacks(filepath.Join(cmp.Or(dir, memberData), "identity"))
	})
}

// isBlank reports whether the host has neither data nor keys, so that its records mean nothing.
func (in *installation) isBlank() bool {
	keys, _ := filepath.Glob(in.at("/etc/ballast-*/worker.key")) // the pattern is valid
	ofSections, _ := filepath.Glob(in.at(workersDir + "/*/worker.key"))
	return len(keys)+len(ofSections) == 0 && in.lacks(memberKey) && !in.hasData()
}

// check returns an error unless the units can be installed without loss.
func (in *installation) check(units []unit) error {
	for _, u := range units {
		for _, f := range u.files {
			if err := in.checkReplaceable(f, in.state.unit(u.name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkReplaceable refuses to overwrite what an operator has written on the host: it may name
// another data directory, or be another cluster's key.
func (in *installation) checkReplaceable(f file, record *unitState) error {
	found, err := os.ReadFile(in.at(f.path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// After a purge, the package's example is beside the data of an installed member.
	if f.path == memberConfig && (in.lacks(memberData) || record.Files[f.path] != "") && !isConfigured(found) {
		record.Files[f.path] = digest(found)
	}
	if slices.Equal(found, f.content) || digest(found) == record.Files[f.path] {
		return nil
	}
	if f.path == memberConfig && slices.Equal(keyinfo.WithChecksum(found), f.content) { // the plan has the same edit
		return nil
	}
	if planned, ok := in.source.Files[f.source]; ok && slices.Equal(found, planned) { // it was copied by hand
		return nil
	}
	return fmt.Errorf("%s was written on this host, and differs from the plan: copy the changes that you need into the plan, "+
		"then move the file elsewhere", f.path)
}

// isConfigured tells a member's configuration from the example in the package.
func isConfigured(content []byte) bool {
	var keys map[string]any
	return toml.Unmarshal(content, &keys) != nil || keys["data_dir"] != memberData || keys["tls_key"] != nil
}

func (in *installation) lacks(path string) bool {
	_, err := os.Lstat(in.at(path))
	return errors.Is(err, fs.ErrNotExist)
}
