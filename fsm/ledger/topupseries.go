package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// A restored state makes the ids of its lost top-ups again: see topUpID. Once their payments have
// been credited in another way, these ids must never reach the processor again. So a policy begins
// another series of ids whenever it is switched on again or resumed.

// beginSeries gives the policy's later top-ups ids that no copy of its past would make.
func (p *topUpPolicy) beginSeries(now int64) { p.since = max(now, p.since+1) }

// NextTopUpIDs returns the ids that an account's next top-ups get, unless its policy begins another
// series. It returns none if the policy is off or paused.
func (s *State) NextTopUpIDs(account []byte, count uint64) (ids []string) {
	slot, known := s.find(account)
	at, ok := s.policies.byUser[slot]
	if !known || !ok {
		return nil
	}
	p := decodePolicy(s.policies.table.Get(uint64(at)))
	if !p.on || p.isPaused() {
		return nil
	}
	for n := range count {
		id := topUpID(s.idAt(slot), p.since, p.made+1+n)
		ids = append(ids, string(AppendUUID(nil, id[:])))
	}
	return ids
}
