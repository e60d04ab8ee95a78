package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Operator inspects and changes the cluster itself. Get it with Client.Operator.
type Operator struct{ c *Client }

// Operator returns the operator calls of this client.
func (c *Client) Operator() *Operator { return &Operator{c: c} }

// Status asks the member at endpoint, a client or operator address, for its view of itself and the
// cluster. It does not retry. A member that is still starting returns ErrUnavailable; StatusOfAll
// shows its status.
func (o *Operator) Status(ctx context.Context, endpoint string) (*ballastv1.StatusResponse, error) {
	return o.status(ctx, endpoint, &ballastv1.StatusRequest{})
}

func (o *Operator) status(ctx context.Context, endpoint string, request *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	var answer *ballastv1.StatusResponse
	err := o.at(ctx, endpoint, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.Status(ctx, request)
		return err
	})
	return answer, err
}

// MemberStatus is one member's answer to StatusOfAll.
type MemberStatus struct {
	// Endpoint is the address that was asked.
	Endpoint string
	// Status is the member's answer, or nil if there is none.
	Status *ballastv1.StatusResponse
	// Err says why there is no answer.
	Err error
	// Asked is the time of the request by this machine's clock. Took is the time until the answer,
	// including the time to connect.
	Asked time.Time
	Took  time.Duration
}

// StatusOfAll asks every endpoint that the client knows, and every other member that their answers
// name. It asks them in parallel, once each, so an unreachable member does not delay the others.
// Results are in the order of asking. A member that is starting answers with PHASE_STARTING or
// PHASE_REPAIRING and without a configuration.
func (o *Operator) StatusOfAll(ctx context.Context) []MemberStatus {
	return o.statusOfAll(ctx, func(*ballastv1.StatusResponse) {})
}

// stragglerPatience is how long StatusOfResponsive waits for the other members, in addition to the
// time that the majority took.
const stragglerPatience = 250 * time.Millisecond

// StatusOfResponsive is StatusOfAll for a caller that only needs a member to work with. Shortly
// after a majority of the members has answered, it stops waiting for the others.
func (o *Operator) StatusOfResponsive(ctx context.Context) []MemberStatus {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	began := time.Now()
	var answers atomic.Int32
	return o.statusOfAll(ctx, func(s *ballastv1.StatusResponse) {
		if members := len(s.GetMembers()); members > 0 && int(answers.Add(1)) > members/2 {
			time.AfterFunc(time.Since(began)+stragglerPatience, cancel)
		}
	})
}

func (o *Operator) statusOfAll(ctx context.Context, answered func(*ballastv1.StatusResponse)) []MemberStatus {
	ctx, cancel := context.WithDeadline(ctx, o.c.deadline(ctx))
	defer cancel()
	// Members that are known only from others' answers are asked in a second round. It gets half of
	// the time.
	firstCtx, cancelFirst := context.WithTimeout(ctx, remaining(ctx)/2)
	defer cancelFirst()
	asked := o.statusOf(firstCtx, o.c.directory.all(), answered)
	for _, m := range asked {
		if m.Status == nil { // the next call need not wait for it again
			o.c.directory.leave(m.Endpoint)
		}
	}
	return append(asked, o.statusOf(ctx, unasked(asked), answered)...)
}

func remaining(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	return time.Until(deadline)
}

// unasked returns the client addresses of members that none of the asked endpoints belongs to.
func unasked(asked []MemberStatus) []string {
	seen := make(map[string]bool) // names of members that answered, and their endpoints
	for _, m := range asked {
		seen[m.Endpoint] = true
		if m.Status != nil {
			seen[m.Status.GetId()] = true
		}
	}
	var more []string
	for _, m := range asked {
		for _, member := range m.Status.GetMembers() {
			address := member.GetClientAddress()
			if address == "" || seen[address] || seen[member.GetId()] || len(more) == maxEndpoints {
				continue
			}
			seen[address] = true
			more = append(more, address)
		}
	}
	return more
}

func (o *Operator) statusOf(ctx context.Context, endpoints []string, answered func(*ballastv1.StatusResponse)) []MemberStatus {
	answers := make([]MemberStatus, len(endpoints))
	var wg sync.WaitGroup
	for i, endpoint := range endpoints {
		wg.Go(func() {
			asked := time.Now()
			status, err := o.status(ctx, endpoint, &ballastv1.StatusRequest{WhileStarting: true})
			answers[i] = MemberStatus{Endpoint: endpoint, Status: status, Err: err, Asked: asked, Took: time.Since(asked)}
			answered(status)
		})
	}
	wg.Wait()
	return answers
}

// Bootstrap makes the member at endpoint the first of a new cluster. It does not retry.
func (o *Operator) Bootstrap(ctx context.Context, endpoint string) error {
	return o.at(ctx, endpoint, func(ctx context.Context, l *link) error {
		_, err := l.operator.Bootstrap(ctx, &ballastv1.BootstrapRequest{})
		return err
	})
}

// AddMember adds a member as a non-voter and announces its addresses. It returns the log index of
// the change. Repeating it is harmless.
func (o *Operator) AddMember(ctx context.Context, member *ballastv1.AddMemberRequest) (uint64, error) {
	var answer *ballastv1.AddMemberResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.AddMember(ctx, member)
		return err
	})
	return answer.GetIndex(), err
}

// PromoteMember makes a non-voter a voter and returns the log index of the change. A member that
// lags is refused. Unless atOnce is set, it must have been caught up for a while.
func (o *Operator) PromoteMember(ctx context.Context, name string, atOnce bool) (uint64, error) {
	var answer *ballastv1.PromoteMemberResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.PromoteMember(ctx, &ballastv1.PromoteMemberRequest{Name: name, AtOnce: atOnce})
		return err
	})
	return answer.GetIndex(), err
}

// RemoveMember removes a member for good and returns the log index of the change. It is refused if
// too few healthy voters would remain, unless force is set.
func (o *Operator) RemoveMember(ctx context.Context, name string, force bool) (uint64, error) {
	var answer *ballastv1.RemoveMemberResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.RemoveMember(ctx, &ballastv1.RemoveMemberRequest{Name: name, Force: force})
		return err
	})
	return answer.GetIndex(), err
}

// TransferLeadership makes the named voter the leader, or the most suitable one if name is empty.
// It returns the new leader's name. It refuses a named voter that would lead badly.
func (o *Operator) TransferLeadership(ctx context.Context, name string) (string, error) {
	return o.transferLeadership(ctx, &ballastv1.TransferLeadershipRequest{Name: name})
}

// ForceLeadership is TransferLeadership that also accepts a voter that would lead badly.
func (o *Operator) ForceLeadership(ctx context.Context, name string) (string, error) {
	return o.transferLeadership(ctx, &ballastv1.TransferLeadershipRequest{Name: name, Force: true})
}

func (o *Operator) transferLeadership(ctx context.Context, request *ballastv1.TransferLeadershipRequest) (string, error) {
	var answer *ballastv1.TransferLeadershipResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.TransferLeadership(ctx, request)
		return err
	})
	return answer.GetName(), err
}

// RaiseClusterVersion raises the cluster version and returns the versions before and after. This
// cannot be undone. 0 chooses the newest version that every member supports. Raising it to the
// current version is harmless.
func (o *Operator) RaiseClusterVersion(ctx context.Context, version uint32) (before, after uint32, err error) {
	answer, err := o.Raise(ctx, &ballastv1.RaiseClusterVersionRequest{Version: version})
	return answer.GetBefore(), answer.GetVersion(), err
}

// Raise is RaiseClusterVersion with the whole request and answer. The request names the debt limits
// to keep, and the answer lists the accounts that the operator should look at.
func (o *Operator) Raise(
	ctx context.Context, request *ballastv1.RaiseClusterVersionRequest,
) (answer *ballastv1.RaiseClusterVersionResponse, err error) {
	err = o.c.repeat(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.RaiseClusterVersion(ctx, request)
		return err
	})
	return answer, err
}

// Settings reads the replicated settings.
func (o *Operator) Settings(ctx context.Context) (*ballastv1.Settings, error) {
	var answer *ballastv1.GetSettingsResponse
	err := o.c.read(ctx, false, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.GetSettings(ctx, &ballastv1.GetSettingsRequest{})
		return err
	})
	return answer.GetSettings(), err
}

// SetSettings changes the given settings together and returns all settings after the change.
// Repeating it is harmless.
func (o *Operator) SetSettings(ctx context.Context, settings *ballastv1.Settings) (*ballastv1.Settings, error) {
	var answer *ballastv1.SetSettingsResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.SetSettings(ctx, &ballastv1.SetSettingsRequest{Settings: settings})
		return err
	})
	return answer.GetSettings(), err
}

// SettingsHistory returns the latest changes of settings, newest first.
func (o *Operator) SettingsHistory(ctx context.Context) ([]*ballastv1.SettingChange, error) {
	var answer *ballastv1.GetSettingsHistoryResponse
	err := o.c.read(ctx, false, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.GetSettingsHistory(ctx, &ballastv1.GetSettingsHistoryRequest{})
		return err
	})
	return answer.GetChanges(), err
}

// TakeSnapshot makes every member take a snapshot at the same log index. It returns the index once
// the leader's snapshot is complete, which takes minutes for a large state, or fails at ctx's
// deadline. The members finish their snapshots in any case. Repeating it is harmless.
func (o *Operator) TakeSnapshot(ctx context.Context) (index uint64, err error) {
	mark, err := o.MarkSnapshot(ctx)
	if err != nil {
		return 0, err
	}
	return o.AwaitSnapshot(ctx, mark)
}

// MarkSnapshot makes every member take a snapshot at the same log index. It returns the index
// without waiting.
func (o *Operator) MarkSnapshot(ctx context.Context) (index uint64, err error) {
	// Trying again costs one more snapshot at worst.
	return o.takeSnapshot(ctx, &ballastv1.TakeSnapshotRequest{AtOnce: true})
}

// AwaitSnapshot waits until the leader has a snapshot of this index or a later one, and returns its
// index. If none is being written, because the leader changed or was busy at that index, it starts
// one. Repeating it takes no further snapshots.
func (o *Operator) AwaitSnapshot(ctx context.Context, index uint64) (uint64, error) {
	return o.takeSnapshot(ctx, &ballastv1.TakeSnapshotRequest{NotBefore: index})
}

func (o *Operator) takeSnapshot(ctx context.Context, request *ballastv1.TakeSnapshotRequest) (uint64, error) {
	var answer *ballastv1.TakeSnapshotResponse
	err := o.c.await(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.TakeSnapshot(ctx, request)
		return err
	})
	return answer.GetIndex(), err
}

// MendClock moves log time forward to the median of the voters' clocks, if it is behind by forward.
// Otherwise it is refused, so repeating it is harmless.
func (o *Operator) MendClock(ctx context.Context, forward time.Duration) (time.Duration, error) {
	var answer *ballastv1.MendClockResponse
	err := o.c.change(ctx, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.MendClock(ctx, &ballastv1.MendClockRequest{Forward: durationpb.New(forward)})
		return err
	})
	return answer.GetForward().AsDuration(), err
}

// Audit returns what operators did at the member at endpoint: the newest limit actions, newest
// first, or with a limit of 0 the newest 100.
func (o *Operator) Audit(ctx context.Context, endpoint string, limit int) (list []*ballastv1.AuditEntry, _ error) {
	const largestPage = 1000
	request := &ballastv1.GetAuditRequest{}
	for {
		request.Limit = uint32(min(limit-len(list), largestPage)) // the member refuses a negative one
		var page *ballastv1.GetAuditResponse
		err := o.at(ctx, endpoint, func(ctx context.Context, l *link) (err error) {
			page, err = l.operator.GetAudit(ctx, request)
			return err
		})
		if err != nil {
			return nil, err
		}
		list = append(list, page.GetEntries()...)
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" || len(list) >= limit {
			return list, nil
		}
	}
}

// LeaderStatus asks the presumed leader for its view of itself and the cluster.
func (o *Operator) LeaderStatus(ctx context.Context) (*ballastv1.StatusResponse, error) {
	var answer *ballastv1.StatusResponse
	ask := callFunc(func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.Status(ctx, &ballastv1.StatusRequest{})
		return err
	})
	err := o.c.ask(ctx, false, ask.watched(false), wholeTime, (*failure).moved)
	return answer, err
}

// at asks the member at endpoint, without a retry.
func (o *Operator) at(ctx context.Context, endpoint string, ask callFunc) error {
	l, err := o.c.links.atMember(endpoint)
	if err != nil {
		return failureHere(endpoint, err).asError()
	}
	ctx, cancel := context.WithDeadline(ctx, o.c.deadline(ctx))
	defer cancel()
	if err := ask(ctx, l); err != nil {
		return failureOf(ctx, endpoint, err).asError()
	}
	return nil
}
