package clusterplan

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	pollEvery  = 250 * time.Millisecond
	askTimeout = 5 * time.Second
	// quietFor is how long a wait is not reported, at its start and after each report. The members'
	// reasons while they form a cluster would only alarm.
	quietFor = 5 * time.Second
)

// Former forms the cluster of a plan.
type Former struct {
	// Dir is the plan's directory.
	Dir string
	// NewOn is the UTC date on which an operator confirmed that the cluster is new. It counts
	// only on that day, so it does no harm if it stays in a script.
	NewOn string
	Now   time.Time
	// Say reports what Form waits for, often with the same text.
	Say func(text string)
	// SkipWorkers means that Form does not wait for the workers.
	SkipWorkers bool
	// Exists means that Form only waits for a cluster, and never forms one.
	Exists bool
	// ByHand means that Form also does what ballast cluster apply does after a raise.
	ByHand bool
	// Options are further options of the client.
	Options []client.Option

	plan    Plan
	workers Workers
	client  *client.Client
}

// Cluster is a cluster that runs as planned.
type Cluster struct {
	ID     string `json:"cluster_id"`
	Leader string `json:"leader"`
	// Changed says that this run has formed it, or has changed the plan.
	Changed bool `json:"changed"`
	// InstallAgain says that the hosts' folders have changed.
	InstallAgain bool `json:"install_again,omitempty"`
}

// Form forms the cluster unless it exists, and waits until its members vote and its workers run.
// It refuses if the cluster may have existed and lost its data.
func (f *Former) Form(ctx context.Context) (cluster Cluster, err error) {
	if err := f.open(); err != nil {
		return cluster, err
	}
	if f.client, err = f.plan.Connect(f.Dir, f.Options...); err != nil {
		return cluster, err
	}
	defer func() { err = errors.Join(err, f.client.Close()) }()
	cluster.ID = f.plan.ClusterID.String()
	if !f.Exists {
		if cluster.Changed, err = f.permit(ctx); err != nil {
			return cluster, err
		}
	}
	var answers []client.MemberStatus
	err = f.await(ctx, func() (err error) {
		answers = f.client.Operator().StatusOfAll(ctx)
		cluster.Leader, err = leaderOfAll(answers)
		return err
	})
	if err != nil {
		return cluster, err
	}
	if err := f.record(nil); err != nil {
		return cluster, err
	}
	raised := slices.ContainsFunc(answers, func(a client.MemberStatus) bool { return a.Status.GetClusterVersion() >= feature.WorkerRole })
	if f.plan.HostCertificates && !raised && len(f.workers) > 0 {
		f.Say(f.raiseAdvice())
		return cluster, nil
	}
	if f.ByHand && raised {
		cluster.InstallAgain, err = f.afterRaise(ctx)
		cluster.Changed = cluster.Changed || cluster.InstallAgain
	}
	if err != nil || f.SkipWorkers || cluster.InstallAgain {
		return cluster, err
	}
	return cluster, f.awaitWorkers(ctx, f.client.Operator().Workers)
}

// raiseAdvice is for a cluster that was restored from data of a version without the role worker.
func (f *Former) raiseAdvice() string {
	commands := "ballast cluster apply " + f.Dir + " --raise-version"
	if f.ByHand || f.plan.InPlace {
		commands = "ballast cluster raise-version && ballast cluster form " + f.Dir
	}
	return fmt.Sprintf("warning: top-ups and sinks do not run, because their certificates need cluster version %d. "+
		"Finish any restore first. Then read the notes on upgrading, and run: %s", feature.WorkerRole, commands)
}

func (f *Former) open() (err error) {
	if f.plan, err = Read(f.Dir); err != nil {
		return fmt.Errorf("expected the directory that ballast cluster plan wrote: %w", err)
	}
	if f.workers, err = plannedWorkers(f.Dir); err != nil {
		return err
	}
	f.workers, err = f.plan.place(f.workers)
	return err
}

// Access returns the members' client addresses, and the operator's files of the plan in dir.
func (p Plan) Access(dir string) (endpoints, ca, certificate, key string) {
	dir = filepath.Join(dir, operatorFolder)
	certificate, key = pki.Paths(dir, "operator")
	return p.addresses(clientPort), filepath.Join(dir, "ca.crt"), certificate, key
}

// Connect returns an operator's client for the plan in dir.
func (p Plan) Connect(dir string, more ...client.Option) (*client.Client, error) {
	endpoints, ca, certificate, key := p.Access(dir)
	options := []client.Option{client.WithTLS(ca, certificate, key), client.WithTimeout(askTimeout), client.WithoutChargesDir()}
	return client.New([]string{endpoints}, append(options, more...)...)
}

// permit lets the first member form the cluster, unless there is one. It records that before, so
// that no crash can leave a cluster without a record.
func (f *Former) permit(ctx context.Context) (granted bool, err error) {
	var founders []string
	err = f.await(ctx, func() (err error) {
		founders, err = blankMembers(f.client.Operator().StatusOfAll(ctx))
		return err
	})
	if err != nil {
		return false, err
	}
	if founders == nil {
		return false, f.record(nil)
	}
	if err := f.checkFirstDay(ctx, founders); err != nil {
		return false, fmt.Errorf("nothing was formed: %w", err)
	}
	if err := f.record(founders); err != nil {
		return false, err
	}
	first := net.JoinHostPort(f.plan.Hosts[0], f.plan.port(operatorPort))
	if err := f.client.Operator().Bootstrap(ctx, first); err != nil {
		return false, fmt.Errorf("%s did not confirm that it is forming the cluster; repeat this command: %w", first, err)
	}
	return true, nil
}

func (f *Former) await(ctx context.Context, check func() error) error {
	return Await(ctx, f.Say, check)
}

// Await repeats a check until it passes, and says why it waits.
func Await(ctx context.Context, say func(string), check func() error) error {
	var reason error
	said := time.Now()
	for {
		err := check()
		if err == nil {
			return nil
		}
		if reason == nil || ctx.Err() == nil {
			reason = err
		}
		if time.Since(said) > quietFor {
			said = time.Now()
			say("waiting: " + reason.Error())
		}
		if wait.For(ctx, pollEvery) != nil {
			return fmt.Errorf("stopped waiting; you can repeat this command: %w", reason)
		}
	}
}

func isBlank(a client.MemberStatus) bool { return a.Status.GetPhase() == ballastv1.Phase_PHASE_BLANK }

// blankMembers returns the sorted server ids if all members are blank, and nil if the cluster
// exists. It returns an error while neither is known.
func blankMembers(answers []client.MemberStatus) (ids []string, err error) {
	if slices.ContainsFunc(answers, func(a client.MemberStatus) bool { return len(a.Status.GetMembers()) > 0 }) {
		return nil, nil
	}
	for _, a := range answers {
		switch {
		case a.Status == nil:
			return nil, fmt.Errorf("%s does not answer, so it is not known whether that member has the cluster's data: %w", a.Endpoint, a.Err)
		case !isBlank(a):
			return nil, fmt.Errorf("%s is starting, or was not set up by ballast cluster install: it %s", a.Status.GetName(), a.Status.GetState())
		}
		ids = append(ids, a.Status.GetId())
	}
	slices.Sort(ids)
	return ids, nil
}

// leaderOfAll returns the leader's name once all of its members follow it, vote and are ready. A
// silent host that is no member does not count, because --hosts may still name a lost host.
func leaderOfAll(answers []client.MemberStatus) (string, error) {
	var leader *ballastv1.StatusResponse
	follows := map[string]string{}
	for _, a := range answers {
		if isBlank(a) || a.Status != nil && a.Status.Ready != nil && !a.Status.GetReady() {
			return "", fmt.Errorf("%s %s", a.Status.GetName(), a.Status.GetState())
		}
		if a.Status.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER {
			leader = a.Status
		}
		follows[a.Status.GetId()] = a.Status.GetLeader()
	}
	if leader == nil {
		return "", errors.New("there is no leader")
	}
	for _, m := range leader.GetMembers() {
		switch {
		case follows[m.GetId()] != leader.GetName() || m.GetClientAddress() == "":
			return "", fmt.Errorf("%s does not follow the leader", m.GetName())
		case m.GetRole() != ballastv1.Role_ROLE_VOTER && !m.GetStayNonVoter():
			return "", fmt.Errorf("%s is catching up, and has no vote yet", m.GetName())
		}
	}
	return leader.GetName(), nil
}
