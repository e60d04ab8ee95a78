package clusterapply

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// cluster is what a run needs of the members. An address is a member's operator address.
type cluster interface {
	StatusOfAll(context.Context) []client.MemberStatus
	Status(ctx context.Context, address string) (*ballastv1.StatusResponse, error)
	Examine(ctx context.Context, address string) (*ballastv1.ExamineResponse, error)
	ForceLeadership(ctx context.Context, name string) (string, error)
	Workers(context.Context) (*ballastv1.ListWorkersResponse, error)
	// Join adds a member, in place of the named one unless replaces is empty.
	Join(ctx context.Context, address, replaces string) error
	Remove(ctx context.Context, name string) error
	Form(context.Context, clusterplan.Former) error
	// Raise raises the cluster version once all programs have this release.
	Raise(ctx context.Context, release string) error
	// HandOver gives sinks to their new certificate.
	HandOver(context.Context, clusterplan.Succession) error
	Close() error
}

// remote is a real cluster.
type remote struct {
	*client.Operator
	client       *client.Client
	say, waiting func(string)
}

func (c remote) Close() error { return c.client.Close() }

// Join first removes the non-voter that an interrupted run has added for the same host, if the
// host's member has another id. A blank member gets a new id at each start.
func (c remote) Join(ctx context.Context, address, replaces string) error {
	self, err := membership.Await(ctx, c, address, membership.Silent)
	if err != nil {
		return err
	}
	for _, m := range newest(c.StatusOfAll(ctx)).GetMembers() {
		if m.GetName() == self.GetName() && m.GetId() != self.GetId() && m.GetRole() != ballastv1.Role_ROLE_VOTER {
			if err := c.Remove(ctx, m.GetName()); err != nil {
				return err
			}
		}
	}
	if replaces == "" {
		return failure(membership.Add(ctx, c, address, false, c.waiting))
	}
	return failure(membership.Replace(ctx, c, replaces, address, false, c.waiting))
}

func (c remote) Remove(ctx context.Context, name string) error {
	return membership.Remove(ctx, c, name, false, c.waiting)
}

func (remote) Form(ctx context.Context, f clusterplan.Former) error { return failure(f.Form(ctx)) }

// Raise also waits for workers that the plan does not know, as ballast cluster upgrade does.
func (c remote) Raise(ctx context.Context, release string) error {
	result, err := upgrade.Run(ctx, c.Operator, upgrade.Options{To: release, Command: "systemctl restart ballastd", Say: c.waiting})
	if err == nil {
		c.say(fmt.Sprintf("the cluster version is %d", result.After))
	}
	for _, line := range upgrade.RaiseNotes(result.Raise) {
		c.say(line)
	}
	return err
}

func (c remote) HandOver(ctx context.Context, s clusterplan.Succession) error {
	return clusterplan.HandOver(ctx, c.client, s, c.say)
}

// runs reports whether the named member has answered.
func runs(answers []client.MemberStatus, name string) bool {
	return slices.ContainsFunc(answers, func(a client.MemberStatus) bool { return a.Status.GetName() == name })
}

// newest returns the status of the member that has seen the most; nil if none knows a cluster.
func newest(answers []client.MemberStatus) (newest *ballastv1.StatusResponse) {
	for _, a := range answers {
		if len(a.Status.GetMembers()) > 0 && a.Status.GetAppliedIndex() >= newest.GetAppliedIndex() {
			newest = a.Status
		}
	}
	return newest
}
