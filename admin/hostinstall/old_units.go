package hostinstall

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/workers/runner"
)

// 0.14.0 had a unit for each section, named ballast-SECTION. The package's preinstall.sh keeps a
// copy of each in unitsDir, so that the workers survive until WorkersUnit takes over. Their
// settings stay on the host until the raise, and the package's postremove.sh starts them again if
// an operator goes back.
const keptMark = "# Kept from Ballast 0.14.0"

// oldUnit is a unit of 0.14.0 that systemd still knows, and whose section the folder has.
type oldUnit struct {
	name, section string
	// stopped means that an operator has stopped, disabled or masked the unit, so it does not run.
	stopped bool
	// present means that the unit runs, would run after a boot, or has its copy.
	present bool
}

func sectionOf(unit string) string { return strings.TrimPrefix(unit, "ballast-") }

// keepsForWayBack reports whether the files of a unit of 0.14.0 must stay.
func (in *installation) keepsForWayBack(name string) bool {
	return !in.source.Folder.HostCertificate && in.source.Folder.Has(sectionOf(name))
}

func (in *installation) isKept(name string) bool {
	return strings.HasPrefix(textOf(in.at(unitsDir+name+".service")), keptMark)
}

func (in *installation) oldUnits(ctx context.Context) (old []oldUnit, err error) {
	// An interrupted run has stopped old units itself, but only after it has enabled the new one.
	begun, err := in.property(ctx, WorkersUnit, "UnitFileState")
	if err != nil {
		return nil, err
	}
	for _, w := range in.source.Folder.Workers {
		name := "ballast-" + w.Name
		if in.state.Units[name] == nil {
			continue
		}
		loaded, loadErr := in.property(ctx, name, "LoadState")
		active, activeErr := in.property(ctx, name, "ActiveState")
		enabled, enabledErr := in.property(ctx, name, "UnitFileState")
		if err := errors.Join(loadErr, activeErr, enabledErr); err != nil {
			return nil, err
		}
		runs := !slices.Contains([]string{"inactive", "failed", "deactivating"}, active)
		old = append(old, oldUnit{
			name: name, section: w.Name,
			stopped: !runs && loaded != "not-found" && begun != "enabled",
			present: runs || enabled == "enabled" || in.isKept(name),
		})
	}
	return old, nil
}

func (in *installation) replacements() (steps []Step) {
	for _, u := range in.old {
		if u.present {
			steps = append(steps, Step{u.name, Replaced})
		}
	}
	return steps
}

// takeOver runs just before the workers start. It stops the sections that must not start, and ends
// the old units. The new unit is enabled first, so that a power cut leaves the host with workers.
func (in *installation) takeOver(ctx context.Context) error {
	stop := slices.Clone(in.stop)
	for _, u := range in.old {
		if u.stopped {
			stop = append(stop, u.section)
		}
	}
	for _, section := range stop {
		if _, err := runner.State(in.at(workersState)).Stop(ctx, section); err != nil {
			return err
		}
	}
	for _, step := range in.replacements() {
		if _, err := in.system.Run(ctx, "systemctl", "enable", WorkersUnit); err != nil {
			return err
		}
		if err := in.disable(ctx, step.Unit); err != nil {
			return err
		}
	}
	return nil
}

// disable stops a unit for good. It also deletes the copy of an old unit, so that a script which
// stops that unit fails, and does not believe that the worker has stopped.
func (in *installation) disable(ctx context.Context, name string) error {
	loaded, loadErr := in.property(ctx, name, "LoadState")
	active, activeErr := in.property(ctx, name, "ActiveState")
	err := errors.Join(loadErr, activeErr)
	switch {
	case err != nil:
	case loaded == "loaded":
		_, err = in.system.Run(ctx, "systemctl", "disable", "--now", name)
	case active != "inactive": // its file is masked or gone
		_, err = in.system.Run(ctx, "systemctl", "stop", name)
	}
	if err != nil || !in.isKept(name) {
		return err
	}
	if err := os.Remove(in.at(unitsDir + name + ".service")); err != nil {
		return err
	}
	_, err = in.system.Run(ctx, "systemctl", "daemon-reload")
	return err
}
