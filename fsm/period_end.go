package fsm

// PeriodEnd finds where a reader of the journal has seen all entries of a period, including the
// late ones. That is where a new log time begins with an entry that counts after the period: see
// the invariants in due.go of package ledger.
type PeriodEnd struct {
	// Until is the first instant after the period, in Unix nanoseconds. 0: it has no end.
	Until   int64
	logTime int64 // of the entry before; 0: not known
}

// Cut returns the entries before that point, and whether they reach it. Pass it consecutive entries
// of the whole journal.
func (p *PeriodEnd) Cut(entries []StatementEntry) (_ []StatementEntry, reached bool) {
	for i := 0; i < len(entries) && p.Until != 0; i++ {
		e := &entries[i].Entry
		if p.logTime != 0 && e.Time != p.logTime && e.EffectiveTime() >= p.Until && !mayPrecedeLate(e) {
			return entries[:i], true
		}
		p.logTime = e.Time
	}
	return entries, false
}
