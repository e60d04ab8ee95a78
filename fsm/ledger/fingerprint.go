package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// addFingerprints gives the entries of the operations their fingerprints.
func (u *unit) addFingerprints(ops []Operation, results []Result, content func(i int) uint64) {
	if !u.follows(entriesHaveFingerprints) || len(ops) == 1 && ops[0].IsPlain() && ops[0].Attempt == 1 {
		return
	}
	for i := range results {
		e := u.entryAt(results[i].Sequence)
		e.HasFingerprint = true
		e.Content = content(i)
		if u.follows(entriesShowTheirGroup) {
			e.Place = PlaceIn(i, len(ops))
		}
	}
}
