package census

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/transport"
)

// This file acts on proof that the cluster has two histories: a later recovery, or a leader that
// has lost committed entries.

// supersede looks for a later recovery at the addresses of these members and of the configured
// peers. A member without data has no history to protect.
func (ct *Taker) supersede(servers []raft.Server, log Log, answers []Answer) {
	if log.Empty {
		return
	}
	own := slices.Clone(ct.cfg.Peers)
	for _, s := range servers {
		own = append(own, string(s.Address))
	}
	ct.rules.Supersede(own, answers)
	ct.keepFindings()
}

// keepFindings stops writes if this member is superseded, and logs and stores findings that have
// changed.
func (ct *Taker) keepFindings() {
	ct.storing.Lock()
	defer ct.storing.Unlock()
	found := ct.rules.Findings()
	if found.Superseded() {
		ct.cfg.Gate.EndWrites("this member " + status.Dispute(ct.DisputeFacts()))
	}
	if len(found.RolledBack) == 0 {
		found.RolledBack = nil
	}
	if reflect.DeepEqual(found, ct.stored) {
		return
	}
	if err := ct.cfg.Dir.WriteFindings(datadir.Findings(found)); err != nil {
		ct.cfg.Logger.Error("the proof of a second history could not be stored; do not restart this member", "error", err)
		return
	}
	ct.stored = found
	if text := status.Dispute(ct.DisputeFacts()); text != "" {
		ct.cfg.Logger.Error("the members of this cluster do not share one history", "found", "this member "+text)
	}
}

// DisputeFacts returns the findings for the status and the metrics.
func (ct *Taker) DisputeFacts() status.DisputeFacts {
	found := ct.rules.Findings()
	f := status.DisputeFacts{LaterEpoch: found.Epoch, LaterMember: found.By, KeepsLog: found.KeepsLog()}
	for _, id := range found.Losers() {
		f.RolledBack = append(f.RolledBack, Name(id))
	}
	return f
}

// TakesPart returns an error if this member is superseded. It then neither votes nor follows, so
// that the old history has no leader, even if other members have not learnt of the later one.
func (ct *Taker) TakesPart() error {
	if f := ct.rules.Findings(); f.Superseded() {
		return fmt.Errorf("%s takes no part in the cluster, because %s has a later recovery epoch (%d)", Name(string(ct.cfg.ID)), f.By, f.Epoch)
	}
	return nil
}

// BeforeOffer returns an error unless this member may take a leader's message.
func (ct *Taker) BeforeOffer(m transport.Offer) error {
	if err := ct.TakesPart(); err != nil {
		return err
	}
	// In this order, a leader of the current term must have everything that is applied.
	applied, appliedTerm := ct.cfg.Applied()
	if m.Term < ct.raft.CurrentTerm() {
		return nil // raft tells it that it is deposed
	}
	offer := Offer{
		Leader: openingFromWire(m.Leader, m.Opening), Term: m.Term, Snapshot: m.Snapshot,
		Index: m.PreviousIndex, Committed: max(applied, ct.committedAtStart),
	}
	// If the last entry up to the committed index is the same, so are all before it.
	term := m.PreviousTerm
	for _, entry := range m.Entries {
		if entry.Index > offer.Committed {
			break
		}
		offer.Index = entry.Index
		term = entry.Term
	}
	switch {
	case offer.Index == 0:
	case offer.Index <= applied && term == appliedTerm:
		offer.Match = Same
	case offer.Index <= offer.Committed || ct.rules.Findings().KeepsLog():
		var err error
		if offer.Match, err = ct.match(offer.Index, term, offer.Committed); err != nil {
			return err
		}
	}
	err := ct.rules.Admit(offer)
	if err != nil {
		ct.keepFindings()
	}
	return err
}

// match compares a leader's entry with this member's snapshot and log.
func (ct *Taker) match(index, term, committed uint64) (Match, error) {
	snapshot, snapshotTerm := ct.cfg.Snapshots.NewestSnapshot()
	same := term == snapshotTerm
	differs := term > snapshotTerm || index == snapshot && !same
	if index > snapshot {
		var err error
		if same, differs, err = ct.cfg.Log.Contains(index, term); err != nil {
			return Uncompared, fmt.Errorf("read the raft log: %w", err)
		}
	}
	switch {
	case same:
		return Same, nil
	case differs && index <= committed:
		return Differs, nil
	}
	return Uncompared, nil
}
