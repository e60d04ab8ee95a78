package testcluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// formTimeout limits how long a test's cluster may take to start.
	formTimeout = 2 * time.Minute
	// logLines of each member are shown when a test fails.
	logLines = 80
)

// Start makes a cluster in the test's temporary directory and forms it. The first member leads
// first. The cluster ends with the test. If the test failed, the members' logs are shown.
func Start(t testing.TB, options Options) *Cluster {
	t.Helper()
	if options.Dir == "" {
		options.Dir = t.TempDir()
	}
	if !options.ByHand && options.NonVoters+options.Idle == 0 && options.Clock.IsZero() {
		options.Peers = true
	}
	// Builds ballastd, which on a busy machine may take longer than all the rest.
	c, err := New(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Logs(logLines))
			for _, m := range c.Members {
				KeepLog(t, m.LogPath())
			}
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := c.StartAll(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), formTimeout)
	defer cancel()
	if err := c.Form(ctx); err != nil {
		t.Fatal(err)
	}
	return c
}

// Form bootstraps the first member and joins the others, except those of Options.Idle. All must
// run. With Options.Peers it only waits.
func (c *Cluster) Form(ctx context.Context) error {
	if c.options.Peers {
		return c.WaitVoters(ctx)
	}
	first := c.Member(1)
	if err := first.WaitAnswers(ctx); err != nil {
		return err
	}
	request := &ballastv1.BootstrapRequest{}
	if !c.options.Clock.IsZero() {
		request.TestClock = c.options.Clock.UnixNano()
	}
	if _, err := first.Operator().Bootstrap(ctx, request); err != nil {
		return fmt.Errorf("bootstrap %s: %w", first.Name, err)
	}
	joined := len(c.Members) - c.options.Idle
	for _, m := range c.Members[1:joined] {
		if err := c.Join(ctx, m, m.Number <= joined-c.options.NonVoters); err != nil {
			return err
		}
	}
	_, err := c.WaitLeader(ctx)
	return err
}

// Join adds a running member that has not joined yet, and promotes it if promote is set.
func (c *Cluster) Join(ctx context.Context, m *Member, promote bool) error {
	if err := m.WaitAnswers(ctx); err != nil {
		return err
	}
	self, err := m.Status(ctx)
	if err != nil {
		return err
	}
	add := &ballastv1.AddMemberRequest{
		Id: self.Id, ClusterId: self.ClusterId,
		MemberAddress: m.MemberAddress, ClientAddress: m.ClientAddress, OperatorAddress: m.OperatorAddress,
		StayNonVoter: !promote,
	}
	err = c.askLeader(ctx, "add "+m.Name, func(ctx context.Context, leader ballastv1.OperatorServiceClient) error {
		_, err := leader.AddMember(ctx, add)
		return err
	})
	if err != nil || !promote {
		return err
	}
	return c.askLeader(ctx, "promote "+m.Name, func(ctx context.Context, leader ballastv1.OperatorServiceClient) error {
		_, err := leader.PromoteMember(ctx, &ballastv1.PromoteMemberRequest{Name: m.Name, AtOnce: true})
		return err
	})
}

// MakeLeader hands leadership to m until m leads. It judges by the members' statuses: m may lead
// already, and a transfer that reports a failure may still take effect.
func (c *Cluster) MakeLeader(ctx context.Context, m *Member) error {
	return Until(ctx, m.Name+" leads", func(ctx context.Context) error {
		leader, err := c.WaitLeader(ctx)
		if err != nil || leader == m {
			return err
		}
		_, err = leader.Operator().TransferLeadership(ctx, &ballastv1.TransferLeadershipRequest{Name: m.Name, Force: true})
		return errors.Join(fmt.Errorf("%s leads", leader.Name), err)
	})
}

// askLeader sends a call to the leader, and repeats it while it fails for a temporary reason: no
// leader, another leader, or a member that has not caught up.
func (c *Cluster) askLeader(ctx context.Context, what string, call func(context.Context, ballastv1.OperatorServiceClient) error) error {
	return Until(ctx, what, func(ctx context.Context) error {
		leader, err := c.WaitLeader(ctx)
		if err != nil {
			return err
		}
		err = call(ctx, leader.Operator())
		switch status.Code(err) {
		case codes.OK, codes.FailedPrecondition, codes.Unavailable, codes.DeadlineExceeded:
			return err
		default:
			return Final(fmt.Errorf("%s: %w", what, err))
		}
	})
}
