package clusterapply

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// section returns the facts about one of the host's planned sections.
func (h *host) section(name string) (s hostinstall.Section, planned bool) {
	if i := slices.IndexFunc(h.Sections, func(s hostinstall.Section) bool { return s.Name == name }); i >= 0 {
		s = h.Sections[i]
	}
	return s, h.source.Folder.Has(name)
}

// hasOldUnits reports whether the host's workers still have the units of 0.14.0.
func (h *host) hasOldUnits() bool {
	return slices.ContainsFunc(h.Steps, func(s hostinstall.Step) bool { return s.Action == hostinstall.Replaced })
}

// workerActions says what an installation would do with the host's workers.
func (h *host) workerActions() (all []string) {
	var changes, replaced []string
	for _, s := range h.Sections {
		words := slices.Clone(s.Changes)
		if s.New {
			words = append(words, "new")
		}
		if s.Stopped {
			words = append(words, "stays stopped")
		}
		if len(words) > 0 {
			changes = append(changes, s.Name+": "+strings.Join(words, ", "))
		}
	}
	for _, s := range h.Steps {
		switch {
		case s.Unit == hostinstall.MemberUnit:
		case s.Action == hostinstall.Replaced:
			replaced = append(replaced, s.Unit)
		case s.Unit == hostinstall.WorkersUnit && len(changes) > 0:
			all = append(all, verbs[s.Action]+" "+s.Unit+" ("+strings.Join(changes, "; ")+")")
		default:
			all = append(all, verbs[s.Action]+" "+s.Unit)
		}
	}
	if len(replaced) > 0 {
		all = append(all, "stop "+strings.Join(replaced, " "))
	}
	return all
}

// addWorkerRestarts gives a host's workers the new program, after all members have it.
func (r *Run) addWorkerRestarts(h *host) {
	switch {
	case h.memberOnly:
		r.add(h.name, strings.Join(h.workerActions(), ", "), func(ctx context.Context) error {
			h.memberOnly = false
			return r.update(ctx, h)
		})
	case slices.Contains(h.OldPrograms, hostinstall.WorkersUnit) && !h.restarts(hostinstall.WorkersUnit):
		r.add(h.name, "restart "+hostinstall.WorkersUnit+" (new program)", func(ctx context.Context) error {
			return h.Install(ctx, hostinstall.Update{Source: h.source, Restart: []string{hostinstall.WorkersUnit}})
		})
	}
}

// stoppedElsewhere returns the sections that are new on a host, and that an operator has stopped on
// all hosts which have them. So a new host does not start top-ups that were stopped on purpose.
func (r *Run) stoppedElsewhere(h *host) (names []string) {
	for _, s := range h.Sections {
		stopped, running := false, false
		for _, other := range slices.Concat(r.hosts, r.left) {
			for _, theirs := range other.Sections {
				if theirs.Name == s.Name && !theirs.New {
					stopped, running = stopped || theirs.Stopped, running || !theirs.Stopped
				}
			}
		}
		if s.New && stopped && !running {
			names = append(names, s.Name)
		}
	}
	return names
}

// checkStandbys keeps new settings from a host's workers, if they have stopped the process or that
// section on another host.
func (r *Run) checkStandbys(ctx context.Context, h *host) error {
	if h.memberOnly || !h.restarts(hostinstall.WorkersUnit) && !h.hasOldUnits() {
		return nil
	}
	for _, other := range r.hosts {
		pending := slices.ContainsFunc(other.Steps, func(s hostinstall.Step) bool { return s.Unit == hostinstall.WorkersUnit })
		if pending || other == h || len(other.source.Folder.Workers) == 0 {
			continue
		}
		if err := other.CheckSteady(ctx, hostinstall.WorkersUnit); err != nil {
			return fmt.Errorf("%s keeps its old settings, because the new settings fail on %w", h.name, err)
		}
		brief, cancel := context.WithTimeout(ctx, min(r.Timeout, 2*workerkind.Silence))
		err := clusterplan.Await(brief, r.Waiting, func() error { return r.checkSections(brief, h, other) })
		cancel()
		if err != nil {
			return fmt.Errorf("%s keeps its old settings, because the new settings fail on %s: %w", h.name, other.name, err)
		}
	}
	return nil
}

// checkSections returns an error if a section that changes on h has ended on the other host. A sink
// with a new target ends only because h still holds its name.
func (r *Run) checkSections(ctx context.Context, h, other *host) error {
	list, _ := r.cluster.Workers(ctx) // without a leader, CheckSteady is all that can be known
	for _, w := range list.GetWorkers() {
		name := workerkind.Of(w.GetKind()).Service
		if s, planned := h.section(name); !planned || len(s.Changes) == 0 && !h.hasOldUnits() {
			continue
		}
		for _, p := range w.GetProcesses() {
			if problem := p.GetProblem(); p.GetHost() == other.Hostname && workerkind.HasEnded(problem) && !workerkind.IsNameTaken(problem) {
				return fmt.Errorf("%s %s", name, problem)
			}
		}
	}
	return nil
}
