package redismove

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/internal/limits"
)

// Values of moveState.Serving.
const (
	servedByRedis   = "redis"
	servedByBallast = "ballast"
	// servedByNeither is written just before "go", so that the way back needs no Ballast even if
	// the mover never learns whether "go" was recorded.
	servedByNeither = "stopped"
)

// The mover's hashes in Redis, as suffixes of its marker. They outlast the move.
const (
	stateSuffix    = ":state"
	unbookedSuffix = ":unbooked"
)

// moveState is what Redis knows of the move. It changes only in one step with the balances and ids
// that it describes. So a restart or a failover of Redis can lose its tail, but cannot make it
// untrue.
type moveState struct {
	Serving string `redis:"serving"`
	// Turn is what programs read (turn.go).
	Turn carried.Turn `redis:"turn"`
	// Fencing is the primary's replication id, from before the fence until the switch is announced.
	// A restart and a failover change that id, so while it fits, there has been no switch.
	Fencing string `redis:"fencing"`
	// Entry is the position: Redis has every entry of the ledger up to this one, and no later one.
	// It is 0 from the time when Redis serves again until the next switch.
	Entry uint64 `redis:"entry"`
	// Time is the log time of Entry, which tells another history from this one; 0: not known.
	Time int64 `redis:"time"`
	// Left means that an operator has gone back without Ballast, and that settling has not ended.
	Left bool `redis:"left"`
	// LeftAt is the position at which settling began.
	LeftAt uint64 `redis:"left_at"`
	// Flaw says why Redis is no true copy of the ledger at Entry; empty if it is one.
	Flaw string `redis:"flaw"`
	// Sharded means that no script can write all keys at once.
	Sharded bool `redis:"sharded"`
	// IDRules is the fingerprint of the rules by which the ids up to Entry were written.
	IDRules string `redis:"id_rules"`
	// IDEvidence says which of those rules the ids in Redis had confirmed by the last switch.
	IDEvidence string `redis:"id_evidence"`
	// OnlyScripts is the operator's word at the switch that no id is a claim.
	OnlyScripts bool `redis:"only_scripts"`
	// Since is the entry that has recorded that Redis serves; 0 from the next switch on.
	Since uint64 `redis:"since"`
}

// isAtRest reports whether Redis serves, with no switch to undo and nothing to settle.
func (s moveState) isAtRest() bool { return s == s.atRest(s.Since) }

func (s moveState) atRest(since uint64) moveState {
	return moveState{Serving: servedByRedis, Turn: s.Turn, Since: since, IDEvidence: s.IDEvidence}
}

func (m *mover) stateAtRest() moveState {
	rest := m.state.atRest(m.recorded)
	rest.Turn = max(rest.Turn, m.turn()).Redis()
	return rest
}

var errStateChanged = errors.New("an operator has gone back without Ballast, or another mover writes to Redis")

func readState(ctx context.Context, conn redis.Conn, markerKey string) (state moveState, _ error) {
	fields, err := redis.Values(redis.DoContext(conn, ctx, "HGETALL", markerKey+stateSuffix))
	if err == nil {
		err = redis.ScanStruct(fields, &state)
	}
	if err != nil {
		return state, fmt.Errorf("read the key %s with HGETALL: %w", markerKey+stateSuffix, err)
	}
	return state, nil
}

// mendState makes the state in Redis say what the phase says.
func (m *mover) mendState(ctx context.Context) error {
	wanted := m.state
	switch m.phase {
	case Following, Rehearsing:
		if !wanted.isAtRest() || wanted.Since > m.recorded || wanted.Turn == 0 || m.servers.notes.Rewound {
			wanted = m.stateAtRest()
		}
	case Switched:
		wanted.Serving, wanted.Turn = servedByBallast, max(wanted.Turn, m.turn()).Ballast()
		wanted.Left, wanted.LeftAt, wanted.Fencing = false, 0, ""
	case Settling:
		wanted.Serving, wanted.Left = servedByRedis, true
		wanted.Turn = max(wanted.Turn, m.turn()).Redis()
	default:
	}
	if wanted == m.state {
		return nil
	}
	if err := m.checkInCharge(ctx); err != nil {
		return err
	}
	if m.state.Left && m.phase == Switched {
		return m.undoLeaving(ctx, wanted)
	}
	err := m.setState(ctx, wanted)
	if errors.As(err, new(redis.Error)) && m.state == (moveState{}) && m.phase.copiesFromRedis() {
		return nil // following needs no right to run scripts, and the checklist names what is missing
	}
	return err
}

// undoLeaving handles a Redis that has come back with the record of an earlier way back. The
// entries that it lists were decided long ago.
func (m *mover) undoLeaving(ctx context.Context, next moveState) error {
	list, err := m.readUnbooked(ctx)
	if err != nil {
		return err
	}
	m.board.setUnbooked(nil)
	return m.dropListed(ctx, list, next)
}

// checkNotRewound lets Redis go on serving if Ballast was restored to a time before the way back.
// Otherwise Redis would get the entries since the switch a second time.
func (m *mover) checkNotRewound(ctx context.Context) error {
	var since uint64
	for _, n := range where(m.servers.ours, func(n *node) bool { return n.info.Primary() == "" }) {
		since = max(since, n.move.Since)
	}
	if since == 0 || m.phase == notBegun || m.phase.copiesFromRedis() {
		return nil
	}
	switched, err := m.lastSwitch(ctx)
	if err != nil || switched == 0 || since <= switched {
		return err
	}
	m.caution("Redis has served since entry %d, which this cluster lacks, as after a restore. So Redis goes on serving. "+
		"Redis may already have the changes that are reported as charged", since)
	return cmp.Or(m.record(ctx, Following), errors.New("the ledger is on standby again"))
}

// checkInCharge asks Ballast, because a mover that was paused may not have seen its successor yet.
func (m *mover) checkInCharge(ctx context.Context) error {
	standby, err := m.readStandby(ctx)
	if err == nil && standby.GetVersion() != m.version {
		return errTakenOver
	}
	return err
}

// checkNoOtherMove refuses to begin with a Redis whose money is in another cluster.
func (m *mover) checkNoOtherMove() error {
	const advice = "Check the endpoints, and %s. If that cluster is gone for good, and Redis has the right balances, give --accept %s"
	standby := limits.StandbyAccount(m.Ledger)
	switch {
	case m.state.Left:
		return fatalf("another cluster may have changes that this Redis lacks, because an operator went back without it. "+advice,
			"let that move settle first", riskSource)
	case m.state.Entry > 0:
		return fatalf("this Redis has handed its balances over to another cluster, and %s records no such switch here. "+advice,
			standby, "the ledger", riskSource)
	}
	return nil
}
