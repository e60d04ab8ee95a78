package offline

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/server/datadir"
)

// Aftercare is what a restored member does before anything else. A restore writes these commands
// into the new log, right after the snapshot. They are ordinary commands, so they work at every
// cluster version, and the snapshot keeps the digest that it had in the old cluster.
type Aftercare struct {
	// Extended is the number of holds that are extended to HoldsUntil, so that their captures can
	// be sent again. Expiring has those that expire as soon as the member starts.
	Extended   int
	HoldsUntil time.Time
	Expiring   []ledger.Hold
	// TokensOff is the number of tokens that wait for an operator's confirmation.
	TokensOff int
	// MayBeCopy means that the cluster has a new id, or was restored from such a cluster whose
	// workers were not allowed.
	MayBeCopy bool
	// ExpirySuspended means that no entry expires by time until its workers are allowed.
	ExpirySuspended bool
}

// extendsPerEntry is how many holds one log entry extends. With the longest ids it has 300 KiB.
const extendsPerEntry = 1000

// plan returns the first entries of the new log. It applies them to the state, to report what they
// really do.
func (a *Aftercare) plan(
	state *fsm.Copy, from source, self datadir.Identity, o RestoreOptions, now time.Time,
) (entries []*raft.Log, err error) {
	// The commands have the old log time. At a later one, the holds would have expired.
	then, version := state.Point(), state.ClusterVersion()
	resumes := now.UnixNano()
	if state.HasTestClock() { // no time has passed, so no hold needs more
		resumes, o.HoldGrace = then.LogTime, 0
	}
	a.HoldsUntil = time.Unix(0, max(resumes, then.LogTime)).Add(o.HoldGrace).UTC()
	var due []ledger.Hold
	if o.HoldGrace > 0 {
		due = state.HoldsDueBefore(a.HoldsUntil.UnixNano())
	}
	apply := func(command []byte) (fsm.Applied, error) {
		entry := &raft.Log{Index: state.Point().Index + 1, Term: then.Term, Type: raft.LogCommand, Data: command, AppendedAt: now}
		entries = append(entries, entry)
		return state.Apply(entry, fsm.AllOperations)
	}
	for rest := due; len(rest) > 0; {
		command, err := extendHolds(rest[:min(len(rest), extendsPerEntry)], self, then.LogTime, a.HoldsUntil.UnixNano(), version)
		if err != nil {
			return nil, err
		}
		applied, err := apply(command)
		if err != nil {
			return nil, err
		}
		rest = rest[countDecided(applied.Results):]
	}
	var commands [][]byte
	for _, token := range state.Tokens() {
		if token.Cluster != self.ClusterID || !o.KeepTokens {
			a.TokensOff++
		}
		if token.Cluster == self.ClusterID && !o.KeepTokens { // it may have been revoked since
			off, err := proposal.EncodeConfirmToken(then.LogTime, version, token.Name, [16]byte{})
			if err != nil {
				return nil, err
			}
			commands = append(commands, off)
		}
	}
	mayBeCopy := from.cluster != self.ClusterID
	lost := roster.LostAfter(then.Journal.Sequence)
	lost.StoppedEarly = from.stopsEarly
	precautions, err := takePrecautions(lost,
		roster.Precautions{Origin: from.origin, MayBeCopy: mayBeCopy, ExpirySuspended: mayBeCopy && state.ExpiresByTime()})
	if err != nil {
		return nil, err
	}
	for _, command := range slices.Concat(commands, precautions) {
		if _, err := apply(command); err != nil {
			return nil, err
		}
	}
	a.MayBeCopy = state.Precautions().MayBeCopy
	a.ExpirySuspended = state.Precautions().ExpirySuspended
	a.Expiring = state.HoldsDueBefore(resumes)
	if len(due) > 0 {
		a.Extended = len(due) - len(state.HoldsDueBefore(a.HoldsUntil.UnixNano()))
	}
	return entries, nil
}

// takePrecautions returns the first commands of a history that leaves its origin. They fit every
// cluster version, and do not move log time. Workers always wait, because a dropped payment would
// be charged again.
func takePrecautions(lost roster.LostNumbers, precautions roster.Precautions) (commands [][]byte, _ error) {
	precautions.Lost = []roster.LostNumbers{lost}
	precautions.Unfinished = !precautions.MayBeCopy
	for _, record := range precautions.Records() {
		command, err := proposal.EncodeAnnounce(0, fsm.FirstVersion, proposal.Member(record))
		if err != nil {
			return nil, err
		}
		commands = append(commands, command)
	}
	return commands, nil
}

// countDecided returns how many operations of a request were decided. The others wait for an
// account that is catching up, and must be proposed again.
func countDecided(results []format.Result) int {
	if i := slices.IndexFunc(results, func(r format.Result) bool { return r.Code == format.CodeNotSearched }); i >= 0 {
		return i
	}
	return len(results)
}

// extendHolds returns the command that extends holds to a time, as far as a timeout can reach.
func extendHolds(holds []ledger.Hold, self datadir.Identity, logTime, until int64, version uint32) ([]byte, error) {
	var encoded []byte
	for _, hold := range holds {
		op := format.Operation{
			Kind: format.KindExtend, ID: fmt.Appendf(nil, "restore-%x-%d", self.Incarnation[:6], hold.FirstSequence), Attempt: 1,
			IssuedAt: logTime, Hold: []byte(hold.ID), Timeout: min(until-logTime, format.MaxHoldTimeout),
		}
		if version >= proposal.HistoryLookupVersion { // the id is random, so history does not have it
			op.Searched = logTime + 1
		}
		encoded = proposal.AppendOperation(encoded, &op)
	}
	builder := proposal.NewBuilder(version)
	builder.SetCaller(callername.Restore)
	if err := builder.Add(encoded, len(holds)); err != nil {
		return nil, err
	}
	return builder.Finish(logTime), nil
}
