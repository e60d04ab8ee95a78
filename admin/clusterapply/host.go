package clusterapply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/internal/spare"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// host is a host of the plan, as it was last seen.
type host struct {
	// agent is nil if the host does not answer, or belongs to another member.
	agent
	hostinstall.Facts
	// absence says why the host cannot get its folder: it has no agent, or a refusal.
	absence error
	name    string
	source  hostinstall.Source
	// examined is nil if the member is blank or does not answer.
	examined *ballastv1.ExamineResponse
	// started means that this run has started or restarted the member.
	started bool
	// harmed means that the member was unwell when the steps were planned.
	harmed bool
	// memberOnly means that the host's workers get a later step of their own.
	memberOnly bool
}

func (h *host) address() string { return h.source.Folder.Host }

func (h *host) operatorAddress() string { return clusterplan.OperatorAddress(h.address()) }

func (h *host) ready() bool { return h.absence == nil }

// isOurs reports whether the host has the certificate of its planned member.
func (h *host) isOurs() bool {
	id, found := identityIn(h.Installed, certificateFile)
	return found && id.Cluster == h.source.Folder.ClusterID.UUID && id.Name == h.name
}

func (h *host) restarts(unit string) bool {
	return slices.Contains(h.Steps, hostinstall.Step{Unit: unit, Action: hostinstall.Restarted})
}

func (h *host) isMember() bool { return h.source.Folder.Peers != "" }

// serves reports whether the cluster may depend on this host's member.
func (h *host) serves() bool { return h.Running && h.HasData }

// isInstalled reports whether the host has a member's configuration, and not the package's example.
func (h *host) isInstalled() bool { return h.Installed.Config()["tls_key"] != "" }

// runningConfig has every key that the running member knows.
func (h *host) runningConfig() map[string]string {
	values := map[string]string{}
	for _, v := range h.examined.GetConfiguration() {
		values[v.GetKey()] = v.GetValue()
	}
	return values
}

// inspect renews the facts, and returns the host's refusal as an error.
func (h *host) inspect(ctx context.Context) error {
	facts, err := h.Survey(ctx, h.source)
	if err != nil {
		return err
	}
	h.Facts = facts
	if h.Refusal != "" {
		return fmt.Errorf("%s: %s", h.address(), h.Refusal)
	}
	return nil
}

func (r *Run) examineMember(ctx context.Context, h *host) (err error) {
	h.examined = nil
	if h.isMember() && h.serves() {
		h.examined, err = r.cluster.Examine(ctx, h.operatorAddress())
	}
	return err
}

func (r *Run) survey(ctx context.Context, h *host) error {
	err := h.inspect(ctx)
	_ = r.examineMember(ctx, h) // the steps repair a member that does not answer
	return err
}

// pending returns the keys in which the running member differs from the plan.
func (h *host) pending() (byReload, byRestart []string) {
	planned := h.source.Config()
	for _, v := range h.examined.GetConfiguration() {
		value, set := planned[v.GetKey()]
		fromFile := strings.HasPrefix(v.GetOrigin(), "file ")
		switch {
		case !fromFile && v.GetOrigin() != "default": // the unit overrides the file
		case set && value == v.GetValue(), !set && !fromFile:
		case !slices.Contains(keyinfo.Reloaded, v.GetKey()):
			byRestart = append(byRestart, v.GetKey())
		case set || v.GetChanged(): // a deleted key may have had the default value
			byReload = append(byReload, v.GetKey())
		}
	}
	return byReload, byRestart
}

// problem says why the member could not start again, or is empty.
func (h *host) problem() string {
	return cmp.Or(h.examined.GetConfigurationProblem(), h.examined.GetCertificatesProblem())
}

// restartReason says why the member must restart, or is empty.
func (h *host) restartReason() string {
	_, keys := h.pending()
	changes := slices.ContainsFunc(h.Steps, func(s hostinstall.Step) bool { return s.Unit == hostinstall.MemberUnit })
	switch {
	case !h.Running || !h.isMember():
	case slices.Contains(h.OldPrograms, hostinstall.MemberUnit):
		return "new program"
	case len(keys) > 0:
		return strings.Join(keys, ", ")
	case h.examined == nil && changes, h.examined != nil && h.FilesChanged.After(time.Unix(0, h.examined.GetStarted())):
		return "changed files"
	}
	return ""
}

var verbs = map[string]string{
	"started": "start", "restarted": "restart", "reloaded": "reload", "renewed": "renew the certificate of", "repaired": "repair",
	"removed": "remove",
}

// actions says what update would do. Empty: nothing.
func (h *host) actions() string {
	var all []string
	if h.NewPackage != "" {
		all = append(all, "install Ballast "+h.NewPackage)
	}
	member := ""
	if keys, _ := h.pending(); h.restartReason() != "" {
		member = "restart ballastd (" + h.restartReason() + ")"
	} else if len(keys) > 0 {
		member = "reload ballastd (" + strings.Join(keys, ", ") + ")"
	} else if h.isMember() && !h.Running {
		member = "start ballastd"
	} else if len(h.NewFiles) > 0 {
		member = "reload ballastd (" + strings.Join(h.NewFiles, ", ") + ")"
	}
	if i := slices.IndexFunc(h.Steps, func(s hostinstall.Step) bool { return s.Unit == hostinstall.MemberUnit }); i >= 0 {
		member = cmp.Or(member, verbs[h.Steps[i].Action]+" "+hostinstall.MemberUnit)
	}
	if member != "" {
		all = append(all, member)
	}
	if !h.memberOnly {
		all = append(all, h.workerActions()...)
	}
	return strings.Join(all, ", ")
}

func (r *Run) addUpdate(h *host) {
	if actions := h.actions(); actions != "" {
		r.add(h.name, actions, func(ctx context.Context) error { return r.update(ctx, h) })
		r.Steps[len(r.Steps)-1].rolling = h.isMember() && h.serves() && !h.harmed
	}
}

// update makes one host match the plan. It changes a serving member only while all other members
// are healthy, restarts it only if writes go on, and waits until that member is well again.
func (r *Run) update(ctx context.Context, h *host) error {
	if h.NewPackage != "" {
		if err := r.installPackage(ctx, h); err != nil {
			return err
		}
	}
	if err := r.survey(ctx, h); err != nil { // the operator may have taken long to confirm
		return err
	}
	serves := h.isMember() && h.serves()
	if serves || !h.isMember() { // a member that is down must not wait for workers
		if err := r.checkStandbys(ctx, h); err != nil {
			return err
		}
	}
	restart := h.restartReason() != "" || !h.Running
	if serves {
		needed, err := r.awaitTurn(ctx, h, restart)
		if err != nil {
			return fmt.Errorf("%s keeps running as before, because the other members are not ready for this step: %w", h.name, err)
		}
		for _, other := range r.hosts { // a run that has lost a lock must not go on
			if err := failure(other.Clock(ctx)); err != nil {
				return err
			}
		}
		if restart && needed {
			restart = false
			r.Say(fmt.Sprintf("warning: %s is not restarted, because the other members are no majority. "+
				"When callers can wait, run systemctl restart ballastd on %s", h.name, h.address()))
		}
	}
	u := hostinstall.Update{Source: h.source, Stop: r.stoppedElsewhere(h), MemberOnly: h.memberOnly}
	if restart {
		u.Restart = []string{hostinstall.MemberUnit}
	}
	err := h.Install(ctx, u)
	h.Steps = slices.DeleteFunc(h.Steps, func(s hostinstall.Step) bool { return !h.memberOnly || s.Unit == hostinstall.MemberUnit })
	h.started = h.started || restart && h.isMember()
	if err == nil && serves {
		err = r.await(ctx, func() error { return r.checkUpdated(ctx, h) })
	}
	if err != nil && h.isMember() && r.survey(ctx, h) == nil && h.examined == nil {
		if log, unread := h.Log(ctx, hostinstall.MemberUnit); unread == nil {
			return fmt.Errorf("%w\nThe log of %s ends with:\n%s", err, h.name, log)
		}
	}
	return err
}

// installPackage waits while another program, such as an automatic update, installs packages.
func (r *Run) installPackage(ctx context.Context, h *host) (err error) {
	waited := r.await(ctx, func() error {
		var busy bool
		if busy, err = h.InstallPackage(ctx); busy {
			return errors.New("another program holds the package manager's lock on " + h.address())
		}
		return nil
	})
	return cmp.Or(waited, err)
}

// awaitTurn waits until the other members are healthy. Before a restart, it also waits until writes
// can go on without the member, and moves leadership away. needed means that they never can,
// because the member is one of only one or two voters.
func (r *Run) awaitTurn(ctx context.Context, h *host, restart bool) (needed bool, err error) {
	err = r.await(ctx, func() error {
		answers := r.cluster.StatusOfAll(ctx)
		leader, err := upgrade.CheckHealth(answers, h.name)
		if err != nil || !restart {
			return err
		}
		voters := upgrade.Voters(answers)
		needed = voters.TooFew() && voters.MayStop(h.name) != nil
		if needed {
			return nil
		}
		if err := cmp.Or(r.checkStarted(voters), voters.MayRestart(h.name), r.checkSettings(voters, h)); err != nil || leader != h.name {
			return err
		}
		_, err = r.cluster.ForceLeadership(ctx, "")
		return cmp.Or(err, fmt.Errorf("%s is handing leadership over", h.name))
	})
	return needed, err
}

func (r *Run) checkUpdated(ctx context.Context, h *host) (err error) {
	if h.examined, err = r.cluster.Examine(ctx, h.operatorAddress()); err != nil {
		return fmt.Errorf("%s has not come back: %w", h.name, err)
	}
	if keys, _ := h.pending(); len(keys) > 0 || h.examined.GetCertificatesChanged() || h.problem() != "" {
		return errors.New(h.name + " has not loaded its new files. " + h.problem())
	}
	answers := r.cluster.StatusOfAll(ctx)
	if _, err = upgrade.CheckHealth(answers, ""); err != nil || !h.started {
		return err
	}
	return r.checkStarted(upgrade.Voters(answers))
}

// checkStarted returns an error unless every member that this run has started is well. So a
// harmful setting reaches no further member.
func (r *Run) checkStarted(voters spare.Voters) error {
	for _, h := range r.hosts {
		if err := voters.Well(h.name); h.started && err != nil {
			return fmt.Errorf("%s was started with the plan's settings, but %w", h.name, err)
		}
	}
	return nil
}

// checkSettings keeps a new setting from a well member while an unwell member has that setting,
// which an earlier run may have delivered.
func (r *Run) checkSettings(voters spare.Voters, h *host) error {
	_, keys := h.pending()
	for _, other := range r.members() {
		for _, key := range keys {
			value, set := h.source.Config()[key]
			if err := voters.Well(other.name); err != nil && voters.Well(h.name) == nil && set && other.runningConfig()[key] == value {
				return fmt.Errorf("%s already has this %s, and %w", other.name, key, err)
			}
		}
	}
	return nil
}
