package redismove

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/carried"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Phase is how far a move is. It is the reference of the newest entry of the ledger's standby
// account. That entry also freezes or thaws the account, so the record and its effect are one step.
//
//	Rehearsing ⇄ Following → Switched ⇄ Stopped → Following
//	                         Switched → Settling → Following
//
// A move ends as Finished while Ballast serves, and as abandoned while Redis serves.
type Phase string

// Phases. Their texts are stored.
const (
	notBegun Phase = ""
	// Following: Redis serves, and the ledger takes only copies.
	Following Phase = "following"
	// Rehearsing: Redis serves, and the ledger also takes charges, which will be overwritten.
	Rehearsing Phase = "rehearsing"
	// Switched is "go": Ballast serves, and its entries are written to Redis behind the fence.
	Switched Phase = "switched"
	// returning is Switched, as older movers have recorded it on the way back.
	returning Phase = "returning"
	// Stopped: neither serves, while the last balances are written to Redis.
	Stopped Phase = "stopped"
	// Settling: an operator has gone back without Ballast. Redis serves, and gets the entries that
	// it lacks.
	Settling Phase = "settling"
	// Finished: Ballast serves for good, and Redis keeps the fence until an operator lifts it.
	Finished Phase = "finished"
	// abandoned: Redis serves, and the ledger stays on standby. Another move may begin.
	abandoned Phase = "abandoned"
)

const phasePrefix = carried.PhasePrefix

var freezes = map[Phase]client.Freeze{
	Following: client.FullyFrozen, Rehearsing: client.DebitsFrozen, Switched: client.Thawed, returning: client.Thawed,
	Stopped: client.FullyFrozen, Settling: client.FullyFrozen, Finished: client.Thawed, abandoned: client.FullyFrozen,
}

// recordedPhase returns the phase that an entry of the standby account records.
func recordedPhase(e *ballastv1.Entry) Phase {
	name, ours := strings.CutPrefix(e.GetReference(), phasePrefix)
	phase := Phase(name)
	if _, known := freezes[phase]; !ours || !known || phase == abandoned {
		return notBegun
	}
	return phase
}

// IsUnderWay reports whether a move controls the standby account that has this newest entry.
func IsUnderWay(newest *ballastv1.Entry) bool {
	phase := recordedPhase(newest)
	return phase != notBegun && phase != Finished
}

func (p Phase) copiesFromRedis() bool { return p == Following || p == Rehearsing }

func (p Phase) copiesToRedis() bool { return p == Switched || p == Stopped }

func (p Phase) redisServes() bool { return p.copiesFromRedis() || p == Settling }

func (p Phase) ballastServes() bool { return p == Switched || p == Finished }

var errTakenOver = fatalf("another mover, or an operator, has changed the ledger's standby account, so this mover stops")

// takeOver reads the phase and records it again. After that, nothing that an earlier mover has sent
// can change it. So if it is not "go", it is safe to let Redis serve.
func (m *mover) takeOver(ctx context.Context) error {
	for {
		standby, err := m.readStandby(ctx)
		if err != nil {
			return err
		}
		m.version, m.recorded = standby.GetVersion(), standby.GetLastSequence()
		if err := m.awaitAcknowledged(ctx); err != nil {
			return err
		}
		phase, at := m.feed.phase()
		switch {
		case at < m.recorded:
			return fatalf("the entry that records whether Redis or Ballast serves the balances has expired. If Ballast serves them, "+
				"record that again: ballast account unfreeze %s --reference '%s'", standby.GetId(), phasePrefix+Switched)
		case phase == notBegun:
			return nil
		case phase == Finished:
			m.phase = phase
			return nil
		case phase == returning, phase == Stopped: // Redis may lack the last changes, and comparing everything takes long
			phase = Switched
		}
		if err := m.record(ctx, phase); !errors.Is(err, errTakenOver) {
			return err
		}
	}
}

// readStandby returns the standby account, or nil.
func (m *mover) readStandby(ctx context.Context) (*ballastv1.Account, error) {
	id := limits.StandbyAccount(m.Ledger)
	found, err := m.readAccounts(ctx, []string{id})
	return found[id], err
}

// begin puts the ledger on standby, unless the move has begun.
func (m *mover) begin(ctx context.Context) error {
	switch used := m.feed.movedAccounts(); {
	case m.phase != notBegun:
		return nil
	case m.board.status().Balances == 0:
		return fatalf("no key of %s has a balance. Check the pattern and the database", m.Book.Server)
	case used > 0 && !slices.Contains(m.Accept, riskUsed):
		return fatalf("money has moved on %s of ledger %s, and the move would block the ledger until the switch. Use a separate ledger "+
			"for the move, or give --accept %s", render.Count(used, "account", "accounts"), m.Ledger, riskUsed)
	}
	if err := m.checkNoOtherMove(); err != nil && !slices.Contains(m.Accept, riskSource) {
		return err
	}
	if m.version == 0 {
		open := client.NewCreateAccount(limits.StandbyAccount(m.Ledger), m.Ledger, client.Limits{}, asCopy)
		if _, err := m.submit(ctx, open); err != nil {
			return err
		}
		m.version = 1
	}
	if err := m.servers.advanceMarker(ctx); err != nil {
		return err
	}
	if err := m.record(ctx, Following); err != nil {
		return err
	}
	return m.mendState(ctx)
}

// record records a phase, unless another mover has recorded one. It waits until it knows which.
func (m *mover) record(ctx context.Context, phase Phase) error {
	op := client.NewSetFrozen(limits.StandbyAccount(m.Ledger), freezes[phase],
		client.WithIfVersion(m.version), client.WithReference(phasePrefix+string(phase)))
	if phase == Switched && m.phase == Following && m.bringsIDs() {
		op.Id = m.IDs.Carried().SwitchID(m.client.NewID())
	}
	results, err := m.submit(ctx, op)
	if err != nil {
		return err
	}
	if results[0].GetCode() == ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH {
		return errTakenOver
	}
	if err := client.AsRefusal(op, results[0]); err != nil {
		return fatalError{err}
	}
	if phase.copiesFromRedis() != m.phase.copiesFromRedis() {
		clear(m.accepted)
		m.closeTail()
		if phase.copiesFromRedis() {
			m.idsScanned = time.Time{} // for the ids that were only read
		}
	}
	// A program may go on claiming in Redis, and then send the same id to Ballast.
	m.carrier.OnlyReads = !phase.copiesFromRedis()
	m.version++
	before := m.phase
	m.phase, m.recorded = phase, results[0].GetSequence()
	m.board.setPhase(phase)
	return m.advanceTurn(ctx, before, phase)
}
