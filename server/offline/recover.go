package offline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
)

// RecoverOptions configure a recovery.
type RecoverOptions struct {
	// Dir is the survivor's data directory, and Address its member address.
	Dir, Address string
	// Peers has its configured peers.
	Peers []string
	// Ask describes the running members at these member addresses. It asks as self.
	Ask func(ctx context.Context, self datadir.Identity, addresses []string) ([]*Survivor, error)
	// Compare has the data directories of other stopped members of the cluster.
	Compare []string
	// Archive is the cluster's archive. May be nil.
	Archive store.Store
	Logger  hclog.Logger

	// Cut is called before and after each durable step. Its error ends the recovery there, like a
	// crash. May be nil.
	Cut func(step string, after bool) error
}

// Recovery is what PlanRecovery has found.
type Recovery struct {
	// Survivor is the member in RecoverOptions.Dir.
	*Survivor
	// Compared has the other members whose directories were given, or that answered. Silent has the
	// rest.
	Compared []*Survivor
	Silent   []raft.Server
	// Archived is what the archive has. ArchiveErr says why that is not known.
	Archived   []Archived
	ArchiveErr error
	// Crash is the entry at which the survivor has crashed, or nil.
	Crash *datadir.Crash
	// Steps has the steps that an operator may take, the best first.
	Steps []Step

	options RecoverOptions
}

// Phrase returns the text that confirms a step. It says what is given up.
func (r *Recovery) Phrase(step Step) string {
	switch step {
	case SetAside:
		return fmt.Sprintf("set aside the data of %s", r.Identity.Name)
	case GiveUp:
		return fmt.Sprintf("give up recovery epoch %d and every change in it", r.LaterEpoch)
	default:
		return fmt.Sprintf("give up every member but %s and every change after index %d", r.Identity.Name, r.Index)
	}
}

// ErrPhrase: the phrase confirms none of the steps that may be taken.
var ErrPhrase = errors.New("wrong confirmation phrase for this recovery")

// Done says what Do has done.
type Done struct {
	Step Step
	// Epoch is the new recovery epoch, after Recover.
	Epoch uint64
	// Kept is where the data is that the member had before, after Recover and SetAside.
	Kept string
}

// pauseTimeout is how long a running member may take to release its data directory.
const pauseTimeout = time.Minute

// Do takes the step that the phrase confirms. A running member is paused for it, and then starts
// again in the same process, because a container would end with that process.
func (r *Recovery) Do(ctx context.Context, phrase string) (done Done, err error) {
	i := slices.IndexFunc(r.Steps, func(step Step) bool { return r.Phrase(step) == phrase })
	if i < 0 {
		return done, ErrPhrase
	}
	if r.Running {
		return r.doPaused(ctx, phrase)
	}
	d, err := datadir.Inspect(r.Dir)
	if err != nil {
		return done, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	done.Step = r.Steps[i]
	switch done.Step {
	case Recover:
		if err := refuseFatalEntry(ctx, d.Layout); err != nil {
			return done, err
		}
		done.Epoch, err = r.recover(d)
		done.Kept = d.Kept(done.Epoch)
	case SetAside:
		done.Kept, err = d.SetAside(time.Now())
	case GiveUp:
		err = r.giveUp(d)
	}
	return done, err
}

// doPaused plans again once the member is paused, because only then can its disk be checked.
func (r *Recovery) doPaused(ctx context.Context, phrase string) (done Done, err error) {
	resume, err := datadir.Pause(ctx, r.Dir, pauseTimeout)
	if err != nil {
		return done, err
	}
	defer func() { err = errors.Join(err, resume()) }()
	again, err := PlanRecovery(ctx, r.options)
	if err != nil {
		return done, err
	}
	return again.Do(ctx, phrase)
}

// giveUp makes the member forget the later recovery. If it meets that again, it stops again.
func (r *Recovery) giveUp(d *datadir.Dir) error {
	found, err := d.Findings()
	if err != nil {
		return err
	}
	found.Epoch = 0
	found.By = ""
	if err := d.WriteFindings(found); err != nil {
		return err
	}
	r.audit(d, "GiveUpRecovery", recoveryRecord{Index: r.Index, GivenUp: fmt.Sprint("recovery epoch ", r.LaterEpoch)})
	return nil
}

func (r *Recovery) audit(d *datadir.Dir, call string, what recoveryRecord) {
	if err := record(d.Layout, call, what); err != nil {
		r.options.Logger.Error("the step is done, but could not be written to the audit log", "error", err)
	}
}

// recover makes the survivor the only member of its cluster, in a new recovery epoch, with
// everything in its log. It returns the epoch.
//
// It first keeps a copy of the old data. Then it stores the new epoch, and only then appends the
// configuration with one member to the log. So no member of the old epoch can ever lead alone, and
// an interrupted recovery can be repeated.
func (r *Recovery) recover(d *datadir.Dir) (epoch uint64, err error) {
	epoch = nextEpoch(d.Identity().RecoveryEpoch, time.Now())
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"keep a copy of the current data", func() error { return d.KeepAside(epoch) }},
		{"write the new recovery epoch", func() error { return d.SetEpoch(epoch) }},
		{"append the configuration of one member", func() error { return r.append(d) }},
	} {
		if err := r.cut(step.name, false); err != nil {
			return 0, err
		}
		if err := step.do(); err != nil {
			return 0, fmt.Errorf("%s: %w; fix the cause and run the recovery again", step.name, err)
		}
		if err := r.cut(step.name, true); err != nil {
			return 0, err
		}
	}
	r.audit(d, "Recover", recoveryRecord{Index: r.Index, GivenUp: r.Lost()})
	return epoch, nil
}

func (r *Recovery) cut(step string, after bool) error {
	if r.options.Cut == nil {
		return nil
	}
	return r.options.Cut(step, after)
}

// append appends a configuration with only the survivor, after everything in its log. Raft uses the
// latest configuration in its log, committed or not. So the survivor elects itself and commits the
// rest of the log. The precautions go first, so that it never leads without them.
func (r *Recovery) append(d *datadir.Dir) (err error) {
	log, err := openStopped(d, r.options.Logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	stored, err := snapshots.Open(vfs.OS{}, d.Snapshots())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stored.Close()) }()
	of := snapshots.NewRaftStore(snapshots.RaftConfig{Store: stored})
	if err := logstore.Reconcile(log, of, r.options.Logger); err != nil {
		return err
	}
	now := &Survivor{Identity: r.Identity}
	if err := now.read(log, of); err != nil {
		return err
	}
	var alone raft.Configuration
	for _, m := range now.Members {
		if m.ID == r.id() {
			m.Suffrage = raft.Voter
			alone.Servers = append(alone.Servers, m)
		}
	}
	origin := archive.History{Cluster: r.Identity.ClusterID, Epoch: r.Identity.RecoveryEpoch}
	commands, err := takePrecautions(roster.LostAfter(r.applied), roster.Precautions{Origin: origin.String()})
	if err != nil {
		return err
	}
	var entries []*raft.Log
	for i, data := range append(commands, raft.EncodeConfiguration(alone)) {
		entries = append(entries, &raft.Log{
			Index: now.Index + 1 + uint64(i), Term: max(now.CurrentTerm, now.Term), Type: raft.LogCommand, Data: data, AppendedAt: time.Now(),
		})
	}
	entries[len(commands)].Type = raft.LogConfiguration
	return log.StoreLogs(entries)
}

// Lost names the members that are given up.
func (r *Recovery) Lost() string {
	var names []string
	for _, m := range r.Members {
		if m.ID != r.id() {
			names = append(names, fmt.Sprintf("%s (%s)", m.ID, m.Address))
		}
	}
	if len(names) == 0 {
		return "none: it is alone already"
	}
	return strings.Join(names, ", ")
}
