package fsm

import "github.com/ballastdb/ballast/fsm/codenames"

// CodeNumber returns the code of a ledger that has or had a name. Once it is known, it never
// changes.
func (f *FSM) CodeNumber(ledger, name string) (uint32, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.codeNames.Number(ledger, name)
}

// CodeName returns the name that is shown for a code of a ledger, or "".
func (f *FSM) CodeName(ledger string, code uint32) string {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.codeNames.Name(ledger, code)
}

// Codes returns the codes of a ledger that have a name, in order of their numbers.
func (f *FSM) Codes(ledger string) []codenames.Code {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.codeNames.Codes(ledger)
}
