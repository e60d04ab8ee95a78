package membership

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fakeOperator is one member and the cluster that it joins. Each list of errors is used up, one a
// call, then calls succeed.
type fakeOperator struct {
	self                *ballastv1.StatusResponse
	statusErrs, addErrs []error
	bootstrapErrs       []error
	added               []*ballastv1.AddMemberRequest
	others              []client.MemberStatus
}

// A command waits for a member that starts, not for one that will never answer it.
func TestAwaitEndsWithoutHope(t *testing.T) {
	starting := &client.StatusError{Code: codes.Unavailable, Message: "dial tcp 10.0.0.2:7421: connect: connection refused"}
	for _, hopeless := range []*client.StatusError{
		{Code: codes.Unavailable, Message: "error reading server preface: http2: frame too large"},
		{Code: codes.Unavailable, Message: "authentication handshake failed: tls: first record does not look like a TLS handshake"},
		{Code: codes.Unavailable, Message: "authentication handshake failed: x509: certificate signed by unknown authority"},
		{Code: codes.Unimplemented, Message: "unknown service"},
		{Code: codes.PermissionDenied, Message: "needs the role operator"},
	} {
		o := &fakeOperator{self: &ballastv1.StatusResponse{Name: "node-2"}, statusErrs: []error{starting, hopeless}}
		if _, err := Await(t.Context(), o, "10.0.0.2:7421", Silent); !errors.Is(err, hopeless) {
			t.Errorf("%s: %v", hopeless.Message, err)
		}
	}
	if _, err := Await(t.Context(), &fakeOperator{}, "10.0.0.2", Silent); err == nil || !strings.Contains(err.Error(), "HOST:PORT") {
		t.Errorf("without a port: %v", err)
	}
}

func take(errs *[]error) error {
	if len(*errs) == 0 {
		return nil
	}
	err := (*errs)[0]
	*errs = (*errs)[1:]
	return err
}

func (o *fakeOperator) Status(context.Context, string) (*ballastv1.StatusResponse, error) {
	if err := take(&o.statusErrs); err != nil {
		return nil, err
	}
	return o.self, nil
}

func (o *fakeOperator) StatusOfAll(context.Context) []client.MemberStatus { return o.others }

func (o *fakeOperator) Bootstrap(context.Context, string) error {
	if err := take(&o.bootstrapErrs); err != nil {
		return err
	}
	o.self.RaftState = ballastv1.RaftState_RAFT_STATE_LEADER
	return nil
}

func (o *fakeOperator) AddMember(_ context.Context, member *ballastv1.AddMemberRequest) (uint64, error) {
	o.added = append(o.added, member)
	if err := take(&o.addErrs); err != nil {
		return 0, err
	}
	o.setRole(ballastv1.Role_ROLE_NON_VOTER)
	o.self.AppliedIndex, o.self.Phase = 7, ballastv1.Phase_PHASE_SERVING
	return 7, nil
}

func (o *fakeOperator) setRole(role ballastv1.Role) {
	o.self.Members = []*ballastv1.Member{{Id: o.self.GetId(), Role: role}}
}

func newFake() *fakeOperator {
	return &fakeOperator{self: &ballastv1.StatusResponse{
		Id: "node-2/x", Name: "node-2", ClusterId: "c", MemberAddress: "m:1", ClientAddress: "c:1", OperatorAddress: "o:1",
	}}
}

func status(code codes.Code) error { return &client.StatusError{Code: code, Message: "as asked"} }

func withTimeout(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

func TestAddWaitsForAStartAndAnElection(t *testing.T) {
	o := newFake()
	o.statusErrs = []error{status(codes.Unavailable)}
	o.addErrs = []error{status(codes.Unavailable)}
	if _, err := Add(withTimeout(t, time.Minute), o, "o:1", true, Silent); err != nil {
		t.Fatal(err)
	}
	want := &ballastv1.AddMemberRequest{
		Id: "node-2/x", MemberAddress: "m:1", ClientAddress: "c:1", OperatorAddress: "o:1", ClusterId: "c", StayNonVoter: true,
	}
	if len(o.added) != 2 || o.added[1].String() != want.String() {
		t.Fatalf("added %v", o.added)
	}
}

// A blank member that has just started has not heard of a recovery yet.
func TestBlankMemberIsAddedInTheClustersEpoch(t *testing.T) {
	for phase, want := range map[ballastv1.Phase]uint64{ballastv1.Phase_PHASE_BLANK: 7, ballastv1.Phase_PHASE_SERVING: 0} {
		o := newFake()
		o.self.Phase = phase
		o.others = []client.MemberStatus{{Status: &ballastv1.StatusResponse{
			RecoveryEpoch: 7, Members: []*ballastv1.Member{{Name: "node-1"}},
		}}}
		if _, err := Add(withTimeout(t, time.Minute), o, "o:1", true, Silent); err != nil {
			t.Fatal(err)
		}
		if got := o.added[0].GetRecoveryEpoch(); got != want {
			t.Errorf("%v: added in epoch %d, want %d", phase, got, want)
		}
	}
}

func TestAddEndsAtALastingRefusal(t *testing.T) {
	for _, code := range []codes.Code{codes.AlreadyExists, codes.FailedPrecondition, codes.InvalidArgument} {
		o := newFake()
		o.addErrs = []error{status(code), status(code)}
		var refused *client.StatusError
		if _, err := Add(withTimeout(t, time.Minute), o, "o:1", true, Silent); !errors.As(err, &refused) || refused.Code != code ||
			len(o.added) != 1 {
			t.Errorf("%v: %v after %d tries", code, err, len(o.added))
		}
	}
}

// When time is up, the error still tells what the cluster said.
func TestAddInVain(t *testing.T) {
	o := newFake()
	for range 1000 {
		o.addErrs = append(o.addErrs, status(codes.Unavailable))
	}
	_, err := Add(withTimeout(t, 300*time.Millisecond), o, "o:1", true, Silent)
	var refused *client.StatusError
	if !errors.Is(err, context.DeadlineExceeded) || !errors.As(err, &refused) {
		t.Fatalf("got %v", err)
	}
}

// Before there is a cluster nothing can be added to it, and a cluster is not begun twice. Whoever
// does not answer may belong to one.
func TestOrderOfForming(t *testing.T) {
	alone := client.MemberStatus{Status: &ballastv1.StatusResponse{Id: "node-1/y", Name: "node-1", ClusterId: "c"}}
	o := newFake()
	o.others = []client.MemberStatus{alone}
	if _, err := Add(withTimeout(t, time.Minute), o, "o:1", true, Silent); err == nil ||
		!strings.Contains(err.Error(), "cluster bootstrap --node o:1") || len(o.added) > 0 {
		t.Errorf("joined what does not exist: %v", err)
	}
	o.others = append(o.others, client.MemberStatus{Err: status(codes.Unavailable)})
	if _, err := Add(withTimeout(t, time.Minute), o, "o:1", true, Silent); err != nil {
		t.Errorf("beside a silent member: %v", err)
	}

	o = newFake()
	o.others = []client.MemberStatus{alone}
	if err := CheckAlone(t.Context(), o, o.self, Silent); err != nil {
		t.Error(err)
	}
	alone.Status.Members = []*ballastv1.Member{{Id: "node-1/y"}}
	if err := CheckAlone(t.Context(), o, o.self, Silent); err == nil ||
		!strings.Contains(err.Error(), "node-1. To add node-2 to that cluster, run: ballast members add o:1") {
		t.Errorf("a second cluster beside the first: %v", err)
	}
	formed := &ballastv1.StatusResponse{Name: "node-1", Members: alone.Status.Members}
	if err := CheckAlone(t.Context(), o, formed, Silent); err == nil || !strings.Contains(err.Error(), "node-1 already belongs to a cluster") {
		t.Errorf("the same member again: %v", err)
	}
	alone.Status.ClusterId = "another"
	if err := CheckAlone(t.Context(), o, o.self, Silent); err != nil {
		t.Errorf("beside another cluster: %v", err)
	}
}

func TestBootstrapWarnsOfEndpointsThatMayHaveData(t *testing.T) {
	o := newFake()
	o.others = []client.MemberStatus{
		{Endpoint: "new:1", Status: &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_ALONE}},
		{Endpoint: "down:1", Err: status(codes.Unavailable)},
		{Endpoint: "loading:1", Status: &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_STARTING}},
	}
	warning := ""
	err := CheckAlone(t.Context(), o, o.self, func(text string) { warning += text })
	if err != nil || !strings.HasPrefix(warning, "Warning: down:1, loading:1 did not say") {
		t.Errorf("got %q, %v", warning, err)
	}
}

func TestBootstrap(t *testing.T) {
	o := newFake()
	if err := Bootstrap(withTimeout(t, time.Minute), o, "o:1"); err != nil {
		t.Fatal(err)
	}
	o.bootstrapErrs = []error{status(codes.FailedPrecondition)}
	if err := Bootstrap(withTimeout(t, time.Minute), o, "o:1"); err == nil {
		t.Fatal("a member with state was bootstrapped")
	}
}
