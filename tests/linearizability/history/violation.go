package history

import "fmt"

// Kind is the kind of a violation.
type Kind string

// Each kind of violation is a broken promise.
const (
	// NotLinearizable: no order of the calls explains what was read and answered.
	NotLinearizable Kind = "not linearizable"
	// WentBack: a linearizable read showed an older index than a read that had ended before it
	// began.
	WentBack Kind = "a read went back"
	// TwoAnswers: one attempt got two different answers.
	TwoAnswers Kind = "two answers to one attempt"
	// Lost: an acknowledged operation has no entry, or its entry differs from the answer.
	Lost Kind = "acknowledged and lost"
	// AppliedTwice: an id has two entries.
	AppliedTwice Kind = "applied twice"
	// RefusedTookEffect: a refused attempt has an entry.
	RefusedTookEffect Kind = "refused and took effect"
	// NotDoneTookEffect: an attempt has an entry, although all of its calls were reported as not
	// done.
	NotDoneTookEffect Kind = "not done and took effect"
	// Forgotten: an answered attempt is not remembered, or is remembered with a different answer.
	Forgotten Kind = "answer forgotten"
	// WatchBroken: a transaction took effect although its watched account had changed, or was
	// turned down although it had not.
	WatchBroken Kind = "WATCH is wrong"
	// Unexpected: a door gave an answer that a valid request cannot get.
	Unexpected Kind = "unexpected answer"
	// Stranger: an entry exists that no client requested.
	Stranger Kind = "entry that nobody asked for"
	// Unbalanced: the books of a ledger do not sum to zero, or an account's entries do not sum to
	// its balance.
	Unbalanced Kind = "books do not balance"
	// ChargedInVain: a refusal that no payment could cure has opened a top-up.
	ChargedInVain Kind = "a card is charged in vain"
	// ClockLeapt: log time followed one member's wrong clock.
	ClockLeapt Kind = "log time leapt"
	// DigestsDiffer: two members have different digests at one index.
	DigestsDiffer Kind = "digests differ"
)

// Violation is one broken promise.
type Violation struct {
	Kind    Kind
	Message string
}

// String names the promise and the evidence.
func (v Violation) String() string { return fmt.Sprintf("%s: %s", v.Kind, v.Message) }
