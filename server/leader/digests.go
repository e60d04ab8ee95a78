package leader

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
)

// guardDigest: a member with a wrong state must not go on serving it.
const guardDigest guard.Name = "digest-majority"

// CheckpointReader asks another member for the latest checkpoints of its own state, newest first.
type CheckpointReader interface {
	Checkpoints(ctx context.Context, id raft.ServerID, address raft.ServerAddress) ([]fsm.Checkpoint, error)
}

// ComparerConfig configures a Comparer. Zero times mean the defaults.
type ComparerConfig struct {
	Raft    cluster.Raft
	LocalID raft.ServerID
	// Own returns the checkpoints of this member's state, newest first.
	Own     func() []fsm.Checkpoint
	Members CheckpointReader
	// Gate stops writes while no majority has the same digest.
	Gate *gate.Gate
	// Condemn is called once if this member's state is wrong. It must make sure that none of it is
	// served. Agreed is called when the state was found right at a new checkpoint. It may be nil.
	Condemn func(Verdict)
	Agreed  func(index uint64)
	Logger  hclog.Logger
	// Period is how often to look for a new checkpoint, and to ask members again. Default 1 s.
	Period time.Duration
	// Timeout bounds the questions of one round. Default 1 s.
	Timeout time.Duration
}

// Comparer compares this member's state with the others' at each checkpoint. Every member,
// including the leader, judges only itself. Run is its only goroutine, except for the questions of
// a round, for which it waits.
//
//	a new checkpoint ─► ask all members ─► judge ─┬ Agreed      writes may continue
//	        ▲                                     ├ Outvoted    Condemn, and end
//	        │            Period                   ├ NoMajority  writes stop
//	        └─────────────────────────────────────┴ Undecided   nothing changes
type Comparer struct {
	cfg ComparerConfig

	// Only Run's goroutine uses these: the latest agreed checkpoint, and the last log entry.
	settled     uint64
	lastMessage string

	mu   sync.Mutex
	last Verdict
}

// NewComparer returns a Comparer. It does nothing until Run.
func NewComparer(cfg ComparerConfig) *Comparer {
	cfg.Period = cmp.Or(cfg.Period, time.Second)
	cfg.Timeout = cmp.Or(cfg.Timeout, time.Second)
	return &Comparer{cfg: cfg}
}

// Run compares until ctx ends or this member is found corrupt.
func (c *Comparer) Run(ctx context.Context) {
	ticker := time.NewTicker(c.cfg.Period)
	defer ticker.Stop()
	for {
		if v := c.compareOnce(ctx); v.Judgement == Outvoted {
			c.cfg.Condemn(v)
			return
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Last returns the latest verdict, which is Undecided at first.
func (c *Comparer) Last() Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// Conditions names the other members whose state was wrong at the last comparison.
func (c *Comparer) Conditions() []conditions.Condition {
	v := c.Last()
	if v.Judgement != Agreed || len(v.Differ) == 0 {
		return nil
	}
	const differs = "the state of %s differs from that of the majority since checkpoint %d or before"
	return []conditions.Condition{conditions.OtherDiverged.New(differs, names(v.Differ), v.Index)}
}

// LastAgreed returns the latest checkpoint at which this member's state is known to be right, or 0.
func (c *Comparer) LastAgreed() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last.LastAgreed
}

// compareOnce compares once, if there is something new to compare.
func (c *Comparer) compareOnce(ctx context.Context) Verdict {
	own := c.cfg.Own()
	if len(own) == 0 || own[0].Index == c.settled || !guard.On(guardDigest) {
		return Verdict{}
	}
	configuration, _, err := cluster.Latest(c.cfg.Raft)
	if err != nil {
		return Verdict{}
	}
	told := c.ask(ctx, configuration)
	told[c.cfg.LocalID] = own
	v := judge(c.cfg.LocalID, voterIDs(configuration), told)
	c.note(v)
	if v.Judgement == Agreed && v.Index == own[0].Index && len(v.Differ) == 0 {
		c.settled = v.Index
	}
	return v
}

// note acts on a verdict, but does not call Condemn. The status has it first, so that it says why
// writes stop as soon as they do.
func (c *Comparer) note(v Verdict) {
	if v.Judgement == Undecided {
		return
	}
	c.mu.Lock()
	c.last = v
	c.mu.Unlock()
	switch v.Judgement {
	case NoMajority:
		c.cfg.Gate.StopWrites(disputeMessage(v))
		c.say(c.cfg.Logger.Error, "digests differ and no majority has one: writes stop", v)
	case Agreed:
		c.cfg.Gate.AllowWrites()
		if len(v.Differ) > 0 {
			c.say(c.cfg.Logger.Warn, "the state of other members differs from that of the majority: they stop by themselves", v)
		}
		if c.cfg.Agreed != nil {
			c.cfg.Agreed(v.LastAgreed)
		}
	case Outvoted:
		c.say(c.cfg.Logger.Error, "the state of this member differs from that of the majority: it stops", v)
	}
}

// say logs each message once.
func (c *Comparer) say(log func(string, ...any), message string, v Verdict) {
	key := fmt.Sprint(v.Judgement, v.Differ)
	if key == c.lastMessage {
		return
	}
	c.lastMessage = key
	log(message, "checkpoint", v.Index, "digest", v.Own.String(), "majority", v.Majority.String(), "differ", names(v.Differ),
		"agreed_until", v.LastAgreed)
}

// ask asks all other members in parallel, including non-voters, because those are named too if they
// differ.
func (c *Comparer) ask(ctx context.Context, configuration raft.Configuration) reports {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	var asking sync.WaitGroup
	var mu sync.Mutex
	told := reports{}
	for _, s := range configuration.Servers {
		if s.ID == c.cfg.LocalID {
			continue
		}
		asking.Go(func() {
			list, err := c.cfg.Members.Checkpoints(ctx, s.ID, s.Address)
			if err != nil {
				c.cfg.Logger.Debug("a member did not report its checkpoints", "member", s.ID, "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			told[s.ID] = list
		})
	}
	asking.Wait()
	return told
}

func voterIDs(configuration raft.Configuration) (voters []raft.ServerID) {
	for _, s := range configuration.Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	return voters
}

func disputeMessage(v Verdict) string {
	return fmt.Sprintf("writes are stopped: %s; nothing is lost, do not wipe data: start the members that do not answer, and if all answer, "+
		"find out which one is right (ballast status, reconcile) and remove the others", v)
}
