package status

import (
	"github.com/ballastdb/ballast/server/gate"
)

// Phase is what a member is doing, as the status shows it.
type Phase string

// Phases, in order of precedence: the first one that applies is shown.
const (
	// PhaseBlank: raft is not running yet, and the member has no data. It waits until it can join
	// or form its cluster.
	PhaseBlank Phase = "blank"
	// PhaseStarting: raft is not running yet, and the member reads its data from disk.
	PhaseStarting Phase = "starting"
	// PhaseRepairing: raft is not running yet, and the member fetches a snapshot from the others,
	// because its own snapshot or its raft log cannot be used.
	PhaseRepairing Phase = "repairing"
	// PhaseDiverged: its state differs from the majority's. It serves nothing and stops.
	PhaseDiverged Phase = "diverged"
	// PhaseStopping: calls must go to other members.
	PhaseStopping Phase = "shutting down"
	// PhaseAlone: it belongs to no cluster.
	PhaseAlone Phase = "waiting for a cluster"
	// PhasePages: it is receiving a snapshot from the others.
	PhasePages Phase = "catching up from pages"
	// PhaseTurn: it needs a snapshot but others get theirs first, or it was just added and has not
	// received anything yet.
	PhaseTurn Phase = "waiting for a turn"
	// PhaseNoLeader: no leader is known.
	PhaseNoLeader Phase = "no leader"
	// PhaseLog: it lags, and the log has everything that it lacks.
	PhaseLog Phase = "catching up from the log"
	// PhaseJournal: it serves, and is still fetching older journal entries.
	PhaseJournal Phase = "backfilling the journal"
	// PhaseServing: it is caught up.
	PhaseServing Phase = "serving"
)

// Phases returns all phases.
func Phases() []Phase {
	return []Phase{
		PhaseBlank, PhaseStarting, PhaseRepairing,
		PhaseStopping, PhaseDiverged, PhaseAlone, PhasePages, PhaseTurn, PhaseNoLeader, PhaseLog, PhaseJournal, PhaseServing,
	}
}

// BeforeRaft reports whether raft is not running yet, so the member has no term, no leader and no
// state.
func (p Phase) BeforeRaft() bool { return p == PhaseBlank || p == PhaseStarting || p == PhaseRepairing }

// phase returns the phase while raft runs.
func phase(f *Facts, gate *gate.Gate) Phase {
	switch {
	case gate.Diverged():
		return PhaseDiverged
	case gate.Closed():
		return PhaseStopping
	case f.Install != nil:
		return PhasePages
	case !f.Raft.Member && !f.Raft.LeaderKnown:
		return PhaseAlone
	case f.Progress.Waiting, !f.Raft.Member && f.Raft.Last == 0:
		return PhaseTurn
	case !f.Raft.Member: // the log has not yet reached the entry that adds this member
		return PhaseLog
	case !f.Raft.LeaderKnown:
		return PhaseNoLeader
	case f.Progress.Behind(), !f.Progress.Told:
		return PhaseLog
	case f.Journal != nil && f.Journal.Holes > 0:
		return PhaseJournal
	}
	return PhaseServing
}
