// Package clusterapply makes hosts match their plan, over the system's ssh. It decides from what
// the hosts and the members report, and not from a record of progress, so a run can be interrupted
// anywhere and repeated. Each host's part is done by a hostinstall.Agent.
package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/flock"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Options configure a run.
type Options struct {
	// Dir is the plan's directory.
	Dir string
	// Package is the path of a .deb or an .rpm. Empty: the hosts keep their programs.
	Package string
	// SSHUser and SSHConfig are for ssh's options -l and -F. Both may be empty.
	SSHUser, SSHConfig string
	// Overwrite has revisions from another copy of the plan, which this copy may replace.
	Overwrite []string
	// Readmit has the identities, as ROLE/NAME, whose withdrawal may be lifted.
	Readmit []string
	// Remove has the names of the members that may be removed.
	Remove []string
	// Timeout limits each wait for the cluster.
	Timeout time.Duration
	// Say reports progress. Waiting reports a wait, often with the same text.
	Say, Waiting func(text string)
	// FindDaemon returns the path of ballastd on this machine, for a plan with --in-place.
	FindDaemon func() (string, error)

	// Tests replace ssh and the cluster.
	dial    func(ctx context.Context, host string, mayPrompt bool) (agent, error)
	cluster cluster
}

// Step is one change.
type Step struct {
	// Target is the name of a folder of the plan, or "cluster".
	Target string `json:"target"`
	Action string `json:"action"`

	do func(context.Context) error
	// rolling marks the changes of running members, among which the leader's comes last.
	rolling bool
	// urgent marks the steps that are done even if a host cannot record the revision.
	urgent bool
}

// Run has the hosts of a plan locked and checked.
type Run struct {
	Options
	Plan clusterplan.Plan
	// Steps are set by PlanChanges or PlanRestore.
	Steps []Step
	// Obstacle is a failed check, which leaves only the steps that restart no member.
	Obstacle error

	// onlyAbsence means that the obstacle is a host that is down or refuses its folder, and that
	// the other hosts have passed all checks.
	onlyAbsence bool
	lock        flock.File
	// hosts begins with the members' hosts. left has former hosts that may still run services.
	hosts, left []*host
	operator    *tlsauth.Store
	former      clusterplan.Former
	revisions   revisions
	// written is the plan's state after its last change.
	written clusterplan.Result
	// restoring means that the workers wait for ballast cluster finish-restore.
	restoring bool
}

// Open updates the plan's folders, and connects to the hosts and checks them. It changes no host.
func Open(ctx context.Context, o Options) (*Run, error) {
	var mu sync.Mutex // former hosts are tried at the same time
	r := &Run{Options: o, former: clusterplan.Former{Dir: o.Dir, Now: time.Now(), Say: o.Waiting}}
	r.Say = func(text string) {
		mu.Lock()
		defer mu.Unlock()
		o.Say(text)
	}
	err := r.read()
	phases := []func(context.Context) error{r.connect, r.examine, r.checkRevisions, r.checkWithdrawn, r.connectFormer}
	if r.Plan.InPlace {
		phases = []func(context.Context) error{r.examine}
	}
	for _, phase := range phases {
		if err == nil {
			err = phase(ctx)
		}
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	var absences []error
	for _, h := range r.hosts {
		absences = append(absences, h.absence)
	}
	for _, check := range []func(context.Context) error{r.checkKeys, r.checkTrust, r.checkClocks, r.checkPorts} {
		if r.Obstacle == nil {
			r.Obstacle = check(ctx)
		}
	}
	absence := errors.Join(absences...)
	r.Obstacle, r.onlyAbsence = errors.Join(absence, r.Obstacle), absence != nil && r.Obstacle == nil
	return r, nil
}

// Close unlocks the hosts and the plan.
func (r *Run) Close() {
	if r.cluster != nil {
		_ = r.cluster.Close() // nothing depends on it
	}
	for _, h := range slices.Concat(r.hosts, r.left) {
		if h.agent != nil {
			h.Close()
		}
	}
	_ = r.lock.Close() // it was only read
}

func (r *Run) read() (err error) {
	ssh := dialer{Options: r.Options, script: startAgent, silence: maxSilence}
	if r.Package != "" {
		if kind := filepath.Ext(r.Package); kind != ".deb" && kind != ".rpm" {
			return fmt.Errorf("--package: expected a .deb or an .rpm, found %s", r.Package)
		}
		if ssh.pack, err = os.ReadFile(r.Package); err != nil {
			return fmt.Errorf("--package: %w", err)
		}
	}
	if r.dial == nil {
		r.dial = ssh.dial
	}
	if r.Plan, err = clusterplan.Read(r.Dir); err != nil {
		return fmt.Errorf("expected the directory that ballast cluster plan wrote: %w", err)
	}
	if r.lock, err = flock.Open(r.Dir); err != nil {
		return err
	}
	// If the file system has no locks, the hosts' locks still keep two runs apart.
	if errors.Is(r.lock.TryLock(flock.Exclusive), flock.ErrHeld) {
		return fmt.Errorf("another run is working with %s: wait until that run has ended", r.Dir)
	}
	if err := r.load(clusterplan.Options{}); err != nil {
		return err
	}
	_, ca, certificate, key := r.Plan.Access(r.Dir)
	r.operator, err = tlsauth.Open(tlsauth.Files{CA: ca, Certificate: certificate, Key: key}, nil)
	return err
}

// load brings the plan up to date, with a change that keeps its hosts, and reads their folders.
func (r *Run) load(change clusterplan.Options) error {
	change.Out, change.Now = r.Dir, r.former.Now
	plan, err := clusterplan.Write(change)
	if err != nil {
		return err
	}
	if r.Plan, r.written = plan.Plan, plan; plan.InPlace { // it has no hosts to install
		return nil
	}
	if r.hosts == nil {
		for _, note := range plan.Notes {
			r.Say(note)
		}
		for _, f := range plan.Folders {
			r.hosts = append(r.hosts, &host{name: f.Name})
		}
	}
	for _, h := range r.hosts {
		if h.source, err = hostinstall.Read(filepath.Join(r.Dir, h.name)); err != nil {
			return err
		}
	}
	return r.readRevisions()
}

// connect takes the hosts in order, so that one of two runs gets all locks, and ssh can ask
// questions. One locked host counts as down, because an earlier run may hang there.
func (r *Run) connect(ctx context.Context) error {
	locked := false
	for _, h := range r.hosts {
		r.Say(fmt.Sprintf("checking %s at %s", h.name, h.address()))
		err := r.reach(ctx, h, true)
		if err == nil && h.BehindNAT && h.source.Config()["listen_host"] == "" && !slices.Contains(r.Plan.BehindNAT, h.address()) {
			r.Say(fmt.Sprintf("%s is behind NAT, because no interface has that address. The host will listen on all interfaces", h.address()))
			if err := r.load(clusterplan.Options{BehindNAT: []string{h.address()}}); err != nil {
				return err
			}
			err = h.inspect(ctx)
		}
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return errors.New("the command was interrupted")
		case errors.Is(err, errLocked) && locked:
			return err
		case !h.isMember() && len(h.source.Folder.Workers) == 0:
			err = fmt.Errorf("%w\nThe plan has no work for this host. If the host is gone, delete %s", err, filepath.Join(r.Dir, h.name))
		}
		h.absence, locked = err, locked || errors.Is(err, errLocked)
	}
	return nil
}

// reach locks and surveys a host. A host that only refuses its folder keeps its agent.
func (r *Run) reach(ctx context.Context, h *host, mayPrompt bool) (err error) {
	if h.agent, err = r.dial(ctx, h.address(), mayPrompt); err != nil {
		return err
	}
	if err = h.inspect(ctx); err != nil && h.Refusal == "" {
		h.Close()
		h.agent = nil
	}
	return err
}

// examine connects to the cluster, and asks the running members for their configuration.
func (r *Run) examine(ctx context.Context) error {
	r.former.Options = r.throughHosts()
	if r.cluster == nil {
		c, err := r.Connect()
		if err != nil {
			return err
		}
		r.cluster = remote{Operator: c.Operator(), client: c, say: r.Say, waiting: r.Waiting}
	}
	for _, h := range r.members() {
		if err := r.examineMember(ctx, h); err != nil {
			r.Say(fmt.Sprintf("warning: %s runs, but does not answer, so its present settings cannot be checked: %v", h.name, err))
		}
	}
	return nil
}

func (r *Run) members() []*host { return r.hosts[:min(len(r.hosts), len(r.Plan.Hosts))] }

func (r *Run) add(target, action string, do func(context.Context) error) {
	r.Steps = append(r.Steps, Step{Target: target, Action: action, do: do})
}

// Execute does the steps, and stops at the first that fails. Then it waits for the cluster.
func (r *Run) Execute(ctx context.Context) error {
	unstamped := r.stamp(ctx)
	for i := range r.Steps {
		if rest := r.Steps[i:]; len(rest) > 1 && rest[0].rolling && rest[1].rolling && r.newest(ctx).GetLeader() == rest[0].Target {
			r.Say(rest[0].Target + " leads now, so its step comes later")
			slices.Reverse(rest[:2])
		}
		step := r.Steps[i]
		if unstamped != nil && !step.urgent {
			break
		}
		r.Say(fmt.Sprintf("[%d/%d] %s: %s", i+1, len(r.Steps), step.Target, step.Action))
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("stopped at step %d of %d. Remove the cause, then repeat the command.\n%w", i+1, len(r.Steps), err)
		}
	}
	if err := errors.Join(withAdvice(r.Obstacle), unstamped); err != nil {
		return fmt.Errorf("only the urgent steps were done. A member that lacks a withdrawal admits that certificate whenever it runs. "+
			"Remove the cause, then repeat the command.\n%w", err)
	}
	if r.Plan.InPlace {
		r.former.Exists = true
		return r.form(ctx, false)
	}
	r.revisions.Rights = r.plannedRights()
	if err := r.saveRevisions(); err != nil {
		return err
	}
	if err := r.awaitMembers(ctx); err != nil { // so that form finds a cluster, and only waits
		return err
	}
	if err := r.handOver(ctx, r.written.Successions); err != nil {
		return err
	}
	if err := r.form(ctx, len(r.Steps) > 0 && !r.restoring); err != nil {
		return err
	}
	if err := r.stampAll(ctx, func(*host) string { return r.revisions.last() }); err != nil || len(r.written.Exposed) == 0 {
		return err
	}
	ids := slices.Concat(slices.Collect(maps.Values(r.written.Exposed))...)
	slices.Sort(ids)
	return fmt.Errorf("the steps are done, but a former host can still use %s. Repeat the command to finish the removal",
		strings.Join(slices.Compact(ids), ", "))
}

func (r *Run) form(ctx context.Context, awaitWorkers bool) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	former := r.former
	former.SkipWorkers = !awaitWorkers
	return r.cluster.Form(ctx, former)
}

func (r *Run) newest(ctx context.Context) *ballastv1.StatusResponse {
	return newest(r.cluster.StatusOfAll(ctx))
}

func (r *Run) await(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	return clusterplan.Await(ctx, r.Waiting, check)
}
