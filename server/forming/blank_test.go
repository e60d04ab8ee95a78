package forming

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// world is three hosts, the network between them and a real permit. It has no raft: a started host
// only lists the voters that it knows, and names no leader unless a test gives it one.
type world struct {
	t          *testing.T
	hosts      []*host
	permit     *Permit
	permitPath string
	// fails decides whether a write to a volume fails.
	fails func() bool
	// formed counts the clusters that were formed. joins has the requests that leaders got.
	formed, processes int
	joins             []*raftv1.JoinRequest
}

// host is a volume, and the process that runs on it.
type host struct {
	w       *world
	address string
	// On the volume:
	stage  raftv1.Stage
	id     string
	voters []string
	// In the process:
	member      *Blank // nil once raft runs
	unreachable bool
	change      func(*raftv1.DescribeResponse) // changes its answers
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, permitPath: filepath.Join(t.TempDir(), "permit"), fails: func() bool { return false }}
	var err error
	w.permit, err = ParsePermit("file:" + w.permitPath)
	if err := errors.Join(err, os.WriteFile(w.permitPath, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{"a:1", "b:1", "c:1"} {
		w.hosts = append(w.hosts, &host{w: w, address: address})
	}
	for _, h := range w.hosts {
		h.loseVolume()
	}
	return w
}

func (h *host) loseVolume() {
	h.stage, h.voters = raftv1.Stage_STAGE_BLANK, nil
	h.restart()
}

func (h *host) restart() {
	h.w.processes++
	h.member = nil
	if h.stage == raftv1.Stage_STAGE_BLANK {
		h.id = fmt.Sprintf("%s/%d", h.address[:1], h.w.processes)
	}
	if h.stage != raftv1.Stage_STAGE_STARTED {
		h.member = NewBlank(BlankConfig{
			Self:  &raftv1.JoinRequest{ClusterId: "cluster", Id: h.id, MemberAddress: h.address},
			Peers: []string{"a:1", "b:1", "c:1"}, Permit: h.w.permit, Volume: h, Network: h.w, Logger: hclog.NewNullLogger(),
		})
	}
}

func (h *host) step() {
	if h.member != nil && h.member.Step(h.w.t.Context()) {
		h.stage, h.member = raftv1.Stage_STAGE_STARTED, nil
	}
}

func (h *host) Stage() (raftv1.Stage, error) { return h.stage, nil }

func (h *host) Prepare(uint64) error {
	if h.w.fails() {
		return errors.New("crash")
	}
	h.stage = raftv1.Stage_STAGE_PREPARED
	return nil
}

func (h *host) Found(voters []raft.Server) error {
	if h.w.fails() {
		return errors.New("crash")
	}
	h.stage = raftv1.Stage_STAGE_STARTED
	for i, v := range voters {
		h.voters = append(h.voters, string(v.ID))
		if other := h.w.hosts[i]; other != h && (other.stage != raftv1.Stage_STAGE_PREPARED || other.id != string(v.ID)) {
			h.w.t.Errorf("%s is a first voter, but its volume has %s at %s", v.ID, other.id, other.stage)
		}
	}
	h.w.formed++
	return nil
}

func (w *world) Describe(_ context.Context, address string) (*raftv1.DescribeResponse, error) {
	h := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.address == address })]
	if h.unreachable {
		return nil, status.Error(codes.Unavailable, "no route")
	}
	answer := &raftv1.DescribeResponse{Id: h.id, MemberAddress: address, Stage: h.stage}
	if h.member != nil {
		answer = h.member.Describe()
	}
	for _, id := range h.voters {
		answer.Members = append(answer.Members, &raftv1.DescribedMember{Id: id, Voter: true})
	}
	if h.change != nil {
		h.change(answer)
	}
	return answer, nil
}

func (w *world) Join(_ context.Context, _ string, r *raftv1.JoinRequest) (*raftv1.JoinResponse, error) {
	w.joins = append(w.joins, r)
	return nil, status.Error(codes.Unavailable, "the leader has failed")
}

// settle lets all hosts take more steps than forming needs.
func (w *world) settle() {
	for range 6 {
		for _, h := range w.hosts {
			h.step()
		}
	}
}

// disturb takes random steps between crashes, failed writes and partitions, and then ends these.
func (w *world) disturb(random *rand.Rand, loseVolumes bool) {
	w.fails = func() bool { return random.IntN(3) == 0 }
	for range random.IntN(150) {
		switch h, event := w.hosts[random.IntN(len(w.hosts))], random.IntN(20); {
		case event == 0 && loseVolumes:
			h.loseVolume()
		case event < 3:
			h.restart()
		case event < 6:
			h.unreachable = event == 3
		default:
			h.step()
		}
	}
	w.fails = func() bool { return false }
	for _, h := range w.hosts {
		h.unreachable = false
	}
}

func (w *world) wantReason(h *host, says string) {
	w.t.Helper()
	if h.member == nil {
		w.t.Fatalf("%s has started, want it to say %q", h.id, says)
	}
	if got := h.member.Reason(); !strings.Contains(got, says) {
		w.t.Fatalf("%s says %q, want %q", h.id, got, says)
	}
}

func TestFormingSurvivesCrashesAndPartitions(t *testing.T) {
	for seed := range uint64(300) {
		w := newWorld(t)
		w.disturb(rand.New(rand.NewPCG(seed, 0)), false)
		w.settle()
		for _, h := range w.hosts {
			if h.member != nil || w.formed != 1 {
				t.Fatalf("seed %d: %d clusters were formed, and %s is at %s", seed, w.formed, h.id, h.stage)
			}
		}
	}
}

func TestWhateverIsLostOneClusterIsFormed(t *testing.T) {
	for seed := range uint64(300) {
		w := newWorld(t)
		w.disturb(rand.New(rand.NewPCG(seed, 0)), true)
		w.settle()
		for _, h := range w.hosts {
			h.loseVolume()
		}
		w.settle()
		if w.formed > 1 {
			t.Fatalf("seed %d: %d clusters were formed", seed, w.formed)
		}
		for _, h := range w.hosts {
			w.wantReason(h, "this cluster existed: restore it")
		}
	}
}

func TestAValidPermitIsNotEnough(t *testing.T) {
	for says, change := range map[string]func(*raftv1.DescribeResponse){
		"cannot tell yet":      func(a *raftv1.DescribeResponse) { a.Stage = 99 },
		"same peers":           func(a *raftv1.DescribeResponse) { a.Peers = a.GetPeers()[1:] },
		"both named b":         func(a *raftv1.DescribeResponse) { a.Id = "b/99" },
		"its member address":   func(a *raftv1.DescribeResponse) { a.MemberAddress = "b:1" },
		"run the same program": func(a *raftv1.DescribeResponse) { a.NewestClusterVersion++ },
		"has no leader":        func(a *raftv1.DescribeResponse) { a.Stage = raftv1.Stage_STAGE_STARTED },
		"every peer must":      nil,
	} {
		w := newWorld(t)
		w.hosts[2].change, w.hosts[2].unreachable = change, change == nil
		w.settle()
		w.wantReason(w.hosts[0], says)
		if w.hosts[0].stage != raftv1.Stage_STAGE_BLANK {
			t.Errorf("%s: the first peer has written to its volume", says)
		}
	}
}

func TestAMemberThatHasSeenTheClusterSpendsItsPermit(t *testing.T) {
	w := newWorld(t)
	w.hosts[2].stage = raftv1.Stage_STAGE_STARTED
	w.hosts[2].restart()
	w.settle()
	w.hosts[2].loseVolume()
	w.settle()
	w.wantReason(w.hosts[0], "this cluster existed")
}

func TestJoining(t *testing.T) {
	w := newWorld(t)
	w.settle()
	a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
	lost := c.id
	c.loseVolume()
	a.change = func(r *raftv1.DescribeResponse) { r.LeaderAddress = a.address }
	b.change = func(r *raftv1.DescribeResponse) { r.LeaderAddress, r.RecoveryEpoch = b.address, 7 }
	c.step()
	w.wantReason(c, "two different histories")

	// The leader removes the lost member, and fails before it adds the new one.
	a.voters, b.change = a.voters[:2], nil
	c.step()
	w.wantReason(c, "the leader has failed")
	if len(w.joins) != 1 || w.joins[0].GetPredecessor().GetId() != lost || c.stage != raftv1.Stage_STAGE_BLANK {
		t.Errorf("the member is at %s and has sent %v, want one request in the place of %s", c.stage, w.joins, lost)
	}
}

// A tool may make the permit again while the members wait after a total loss.
func TestMembersThatKnowOfTheClusterSpendANewPermit(t *testing.T) {
	for name, lose := range map[string]func(*world){
		"they have read the spent permit": func(w *world) {
			for _, h := range w.hosts {
				h.loseVolume()
			}
			w.settle()
		},
		"one has seen the cluster": func(w *world) {
			w.hosts[2].loseVolume()
			w.settle()
			w.hosts[0].loseVolume()
			w.hosts[1].loseVolume()
		},
	} {
		w := newWorld(t)
		w.settle()
		lose(w)
		renew := func() {
			if err := os.WriteFile(w.permitPath, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			w.settle()
		}
		if renew(); w.formed != 1 {
			t.Fatalf("%s: an empty cluster was formed", name)
		}
		w.wantReason(w.hosts[0], "this cluster existed: restore it")

		for _, h := range w.hosts { // as the runbook says, to begin again
			h.loseVolume()
		}
		if renew(); w.formed != 2 {
			t.Errorf("%s: an operator cannot begin again", name)
		}
	}
}
