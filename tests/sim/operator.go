package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/upkeep"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/offline"
)

const (
	// serveLimit is how soon after the last fault the cluster must take money, if a majority has
	// its data.
	serveLimit = 20 * time.Second
	// repairLimit is how soon it must be whole, with the operator's help.
	repairLimit = 2 * time.Minute
	// commandLimit is how long the operator waits for one command.
	commandLimit = 20 * time.Second
)

// form starts the first members, and makes them a cluster with the shape's settings.
func (w *world) form() {
	for _, h := range w.members() {
		w.renew(h)
	}
	if !w.shape.Peers {
		w.await("the cluster does not form", commandLimit, func(ctx context.Context) error {
			return membership.Bootstrap(ctx, w.client.Operator(), w.hosts[0].address(operatorPort))
		})
	}
	w.repair()
	settings := &ballastv1.Settings{CheckpointInterval: new(uint32(32))}
	if w.shape.Small {
		settings.IdBudgetBytes = new(uint64(format.MinIDBudgetBytes))
		settings.LogRetentionBytes = new(uint64(upkeep.MinLogBytes))
		settings.LogPinBytes = new(uint64(upkeep.MinLogBytes))
		settings.LogRetentionTime = durationpb.New(upkeep.MinRetentionTime)
		settings.SnapshotMinLogBytes = new(uint64(upkeep.MinSnapshotBytes))
		settings.TransferRate = new(uint64(upkeep.MinRate))
	}
	w.await("the settings are refused", commandLimit, func(ctx context.Context) error {
		_, err := w.client.Operator().SetSettings(ctx, settings)
		return err
	})
}

// prefer sets the preferred leader.
func (w *world) prefer(name string) error {
	return within(commandLimit, func(ctx context.Context) error {
		_, err := w.client.Operator().SetSettings(ctx, &ballastv1.Settings{PreferredLeader: &name})
		return err
	})
}

// renew starts a host on a new volume.
func (w *world) renew(h *host) {
	w.say("the operator gives %s a new volume", h.name)
	defer h.down(kill)()
	volume := w.newPath()
	if !w.shape.Peers {
		member := offline.NewMember{ClusterID: w.clusterID, Name: h.name, Epoch: w.epoch.Load()}
		must(offline.Init(volume, member, w.shape.LogStore, w.logger(h.name, nil)))
	}
	h.mount(volume)
	h.stray.Store(nil)
}

// repair does what the runbooks say until the cluster is whole.
func (w *world) repair() {
	w.await("the cluster does not become whole", repairLimit, func(context.Context) error { return w.tend() })
	w.say("the cluster is whole")
}

// tend looks at the cluster once, and acts where an operator must. It returns nil if all wanted
// members vote and have everything, and no other is listed.
func (w *world) tend() error {
	v := w.observer.look()
	leader := v.leader(w.epoch.Load())
	if leader == nil {
		return errors.New("there is no leader")
	}
	var problems []error
	for _, h := range w.hosts {
		if err := within(commandLimit, func(ctx context.Context) error { return w.tendHost(ctx, h, v, leader) }); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", h.name, err))
		}
	}
	return errors.Join(problems...)
}

var errBusy = errors.New("the operator is changing it")

func (w *world) tendHost(ctx context.Context, h *host, v view, leader *host) error {
	var listed *ballastv1.Member
	for _, m := range v[leader].GetMembers() {
		if m.GetName() == h.name {
			listed = m
		}
	}
	remove := func() error {
		w.say("the operator removes %s", h.name)
		stays := w.members() // a cluster of one is to stay so
		force := len(stays) == 1 && v[stays[0]].GetJournal().GetMissingEntries() == 0
		return errors.Join(errBusy, membership.Remove(ctx, w.client.Operator(), h.name, force, membership.Silent))
	}
	_, refusal := h.state()
	status := v[h]
	joins := leader.hasPeer(h)
	switch {
	case !h.wanted.Load() && listed == nil:
		h.leaving.Store(false)
		return nil
	case !h.wanted.Load(), refusal != nil && listed != nil && !joins:
		return remove()
	case refusal != nil:
		w.renew(h)
		return errBusy
	case status == nil:
		return errors.New("it does not answer")
	case h.stray.Load() != nil:
		return errors.New("it runs on a volume that the cluster must refuse")
	case listed.GetId() != status.GetId() && joins:
		return fmt.Errorf("it has not joined: %s", status.GetState())
	case listed.GetId() != status.GetId() && listed != nil:
		return remove()
	case listed == nil, !joins && h != leader && listed.GetOperatorAddress() == "": // a failed addition says to repeat it
		w.say("the operator adds %s", h.name)
		_, err := membership.Add(ctx, w.client.Operator(), h.address(operatorPort), false, membership.Silent)
		return errors.Join(errBusy, err)
	case listed.GetRole() != ballastv1.Role_ROLE_VOTER, status.GetPhase() != ballastv1.Phase_PHASE_SERVING,
		status.GetLeader() == "", status.GetJournal().GetMissingEntries() > 0:
		return fmt.Errorf("it is %s and %s: %s", listed.GetRole(), status.GetPhase(), status.GetState())
	}
	return nil
}

// hasPeer reports whether this member, if it leads, lets the other one join by itself.
func (h *host) hasPeer(other *host) bool {
	p, _ := h.state()
	return p != nil && slices.Contains(p.config.Peers, other.address(memberPort))
}
