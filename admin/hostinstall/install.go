// Package hostinstall makes a host with systemd run what its folder of a plan describes.
//
// It can be repeated and interrupted. It never creates or deletes a member's data, and restarts a
// running member only on request, because it may be running on all hosts at once.
package hostinstall

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/durable"
)

// System is what an installation needs of a host, beside its files. Local implements it.
type System interface {
	// Run runs a program, and returns its output without the last newline.
	Run(ctx context.Context, command ...string) (string, error)
	// Owner returns the ids for a file of root with this group.
	Owner(group string) (uid, gid int, err error)
	// CheckAddress returns an error unless host is an address or a name of this machine.
	CheckAddress(ctx context.Context, host string) error
}

// Step says what was done with a unit.
type Step struct {
	Unit string `json:"unit"`
	// Action is unchanged, started, restarted, reloaded, renewed, repaired, replaced or removed.
	Action string `json:"action"`
}

// Actions that callers tell apart.
const (
	Unchanged = "unchanged"
	Started   = "started"
	Reloaded  = "reloaded"
	Restarted = "restarted"
	Removed   = "removed"
	// Replaced is for a unit of 0.14.0, whose section WorkersUnit takes over.
	Replaced = "replaced"
)

// installation is one run.
type installation struct {
	system System
	root   string
	state  state
	source Source
	// restart and stop are as in Update.
	restart, stop []string
	old           []oldUnit
}

func prepare(ctx context.Context, system System, root string, source Source) (*installation, []unit, error) {
	in, units := &installation{system: system, root: root, source: source}, source.units()
	if err := in.identify(ctx); err != nil {
		return nil, nil, err
	}
	if err := in.check(units); err != nil {
		return nil, nil, err
	}
	for key, path := range source.Config() {
		name, shared := strings.CutPrefix(path, configDir+clusterplan.FilesFolder+"/")
		if shared && !slices.Contains(source.Folder.Files, name) && (in.lacks(path) || in.state.unit(memberUnit).Files[path] != "") {
			return nil, nil, fmt.Errorf("%s names a file that the plan lacks: add %s/%s to the plan", key, clusterplan.FilesFolder, name)
		}
	}
	return in, units, nil
}

// Update is a folder to install.
type Update struct {
	Source Source
	// Restart has the units that must restart even if their files are unchanged.
	Restart []string
	// Stop has the sections that must not start.
	Stop []string
	// MemberOnly leaves the workers as they are.
	MemberOnly bool
}

// Install installs a folder on the host whose file system begins at root.
func Install(ctx context.Context, system System, root string, update Update) ([]Step, error) {
	in, units, err := prepare(ctx, system, root, update.Source)
	if err != nil {
		return nil, fmt.Errorf("nothing was changed: %w", err)
	}
	for _, u := range units {
		if _, _, err := system.Owner(u.files[0].group); err != nil {
			return nil, fmt.Errorf("nothing was changed: install the package of this version first: %w", err)
		}
	}
	in.restart, in.stop = update.Restart, update.Stop
	if !update.MemberOnly {
		if in.old, err = in.oldUnits(ctx); err != nil {
			return nil, fmt.Errorf("nothing was changed: %w", err)
		}
	}
	steps := []Step{}
	for _, u := range units {
		if update.MemberOnly && u.name != memberUnit {
			continue
		}
		action, err := in.install(ctx, u)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", u.name, err)
		}
		steps = append(steps, Step{u.name, action})
	}
	if update.MemberOnly {
		return steps, nil
	}
	steps = append(steps, in.replacements()...)
	for _, name := range in.unplanned(units) {
		if err := in.remove(ctx, name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		steps = append(steps, Step{name, Removed})
	}
	return steps, nil
}

// unplanned returns the installed workers that are not among the units.
func (in *installation) unplanned(units []unit) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in.state.Units)), func(name string) bool {
		return name == memberUnit || in.keepsForWayBack(name) || slices.ContainsFunc(units, func(u unit) bool { return u.name == name })
	})
}

func (in *installation) at(path string) string { return filepath.Join(in.root, path) }

// install writes a unit's files, and makes it run with them, now and after a boot.
func (in *installation) install(ctx context.Context, u unit) (action string, err error) {
	renewed := in.renews(u)
	repaired, err := in.writeChecked(ctx, u)
	if err == nil {
		err = in.deleteOthers(u)
	}
	if err == nil && u.name == WorkersUnit {
		err = in.takeOver(ctx)
	}
	if err != nil {
		return "", err
	}
	verb, action, err := in.decide(ctx, u, renewed, repaired)
	if err != nil || action == Unchanged {
		return action, err
	}
	if u.name == memberUnit { // the program may be new
		if err := in.checkConfig(ctx, in.at(memberConfig)); err != nil {
			return "", err
		}
	}
	for _, verb := range []string{"enable", verb} { // enable also makes systemd read the unit again
		if _, err := in.system.Run(ctx, "systemctl", verb, u.name); err != nil {
			return "", err
		}
	}
	in.state.unit(u.name).Loaded = u.digest()
	return action, in.save()
}

// renews reports whether the workers get another certificate.
func (in *installation) renews(u unit) bool {
	return slices.ContainsFunc(u.files, func(f file) bool { return f.isWorkerCertificate() && textOf(in.at(f.path)) != string(f.content) })
}

// decide returns the verb of systemctl that a unit needs, and the action to report.
func (in *installation) decide(ctx context.Context, u unit, renewed, repaired bool) (verb, action string, err error) {
	enabled, err := in.property(ctx, u.name, "UnitFileState")
	if err != nil {
		return "", "", err
	}
	active, err := in.property(ctx, u.name, "ActiveState")
	if err != nil {
		return "", "", err
	}
	switch outdated := in.state.unit(u.name).Loaded != u.digest(); {
	case active == "inactive" || active == "failed":
		return "start", Started, nil
	case slices.Contains(in.restart, u.name), outdated && u.name != memberUnit:
		return "restart", Restarted, nil
	case outdated:
		return "reload", Reloaded, nil
	case renewed:
		return "start", "renewed", nil
	case repaired || enabled != "enabled":
		return "start", "repaired", nil
	}
	return "", Unchanged, nil
}

func (in *installation) checkConfig(ctx context.Context, path string) error {
	_, err := in.system.Run(ctx, "runuser", "-u", memberUser, "--", "/usr/bin/ballastd", "config", "check", "--config", path)
	return err
}

func (in *installation) property(ctx context.Context, unit, name string) (string, error) {
	return in.system.Run(ctx, "systemctl", "show", unit, "--value", "--property", name)
}

// remove stops a unit that the plan has taken off this host, and deletes its credentials.
func (in *installation) remove(ctx context.Context, name string) error {
	if err := in.disable(ctx, name); err != nil {
		return err
	}
	if err := in.deleteOthers(unit{name: name}); err != nil {
		return err
	}
	delete(in.state.Units, name)
	return in.save()
}

// others returns the paths of the files that were installed for a unit, and that it does not need.
func (in *installation) others(u unit) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in.state.unit(u.name).Files)), func(path string) bool {
		return slices.ContainsFunc(u.files, func(f file) bool { return f.path == path })
	})
}

func (in *installation) deleteOthers(u unit) error {
	for _, path := range in.others(u) {
		if err := os.Remove(in.at(path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		delete(in.state.unit(u.name).Files, path)
		if u.name != memberUnit {
			_ = os.Remove(in.at(filepath.Dir(path))) // it fails unless the folder is empty
		}
	}
	return nil
}

// writeChecked is writeAll, but puts a member's old files back if it could not start with the new
// ones.
func (in *installation) writeChecked(ctx context.Context, u unit) (changed bool, err error) {
	if u.name != memberUnit {
		return in.writeAll(ctx, u)
	}
	old, recorded := unit{name: u.name}, maps.Clone(in.state.unit(u.name).Files)
	for _, f := range u.files {
		if f.content, err = os.ReadFile(in.at(f.path)); err == nil {
			old.files = append(old.files, f)
		}
	}
	if changed, err = in.writeAll(ctx, u); err == nil && changed {
		err = in.checkConfig(ctx, in.at(memberConfig))
	}
	if err == nil {
		return changed, nil
	}
	if _, failed := in.writeAll(ctx, old); failed != nil {
		return false, fmt.Errorf("%w\nDo not restart the member, because its old files could not be put back: %w", err, failed)
	}
	for _, f := range old.files { // an old file may have been written on the host
		in.state.unit(u.name).Files[f.path] = recorded[f.path]
	}
	err = errors.Join(err, in.save())
	return false, fmt.Errorf("%w\nThe member keeps its old files. Correct members.toml, files or %s in the plan", err, in.state.Name)
}

// amend installs only those files of the first unit that the source has. A configuration that was
// edited on the host only gets the source's withdrawals, and still counts as edited.
func amend(ctx context.Context, system System, root string, source Source) error {
	in, u := &installation{system: system, root: root, source: source}, source.units()[0]
	if err := in.identify(ctx); err != nil {
		return err
	}
	u.files = slices.DeleteFunc(u.files, func(f file) bool { return source.Files[f.source] == nil })
	i := slices.IndexFunc(u.files, func(f file) bool { return f.path == memberConfig })
	if i >= 0 && in.checkReplaceable(u.files[i], in.state.unit(u.name)) != nil {
		f := u.files[i]
		edited, err := os.ReadFile(in.at(f.path))
		if err != nil {
			return err
		}
		if _, err := clusterplan.ParseConfig(string(edited)); err != nil {
			return fmt.Errorf("correct %s on the host, or move it elsewhere: %w", f.path, err)
		}
		f.content = clusterplan.Withdraw(edited, source.Config()[clusterplan.WithdrawnKey])
		if _, err := in.write(ctx, f); err != nil {
			return err
		}
		u.files = slices.Delete(u.files, i, i+1)
	}
	if err := in.check([]unit{u}); err != nil {
		return err
	}
	_, err := in.writeChecked(ctx, u)
	return err
}

// writeAll makes a unit's files as they must be, and reports whether any was not.
func (in *installation) writeAll(ctx context.Context, u unit) (changed bool, err error) {
	if u.dir != "" {
		if err := os.MkdirAll(in.at(u.dir), 0o750); err != nil {
			return false, err
		}
		if changed, err = in.protect(in.at(u.dir), u.name, 0o750); err != nil {
			return false, err
		}
	}
	installed := in.state.unit(u.name).Files
	for _, f := range u.files {
		written, err := in.write(ctx, f)
		if err != nil {
			return false, err
		}
		changed = changed || written
		if installed[f.path] != digest(f.content) {
			installed[f.path] = digest(f.content)
			if err := in.save(); err != nil {
				return false, err
			}
		}
	}
	return changed, nil
}

// write replaces a file in one step, if it differs. A member must accept a configuration first.
func (in *installation) write(ctx context.Context, f file) (changed bool, err error) {
	path := in.at(f.path)
	if old, err := os.ReadFile(path); err == nil && slices.Equal(old, f.content) {
		return in.protect(path, f.group, f.mode)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return false, err
	}
	if filepath.Dir(f.source) != "." { // whatever root's umask is
		if _, err := in.protect(filepath.Dir(path), f.group, 0o750); err != nil {
			return false, err
		}
	}
	next := path + ".next"
	if err := durable.WriteFile(next, f.content, 0o600); err != nil {
		return false, err
	}
	_, err = in.protect(next, f.group, f.mode)
	if err == nil && f.path == memberConfig {
		err = in.checkConfig(ctx, next)
	}
	if err != nil {
		return false, errors.Join(err, os.Remove(next))
	}
	return true, durable.Rename(next, path)
}
