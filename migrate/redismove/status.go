package redismove

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/render"
)

// Status is the state of a move.
type Status struct {
	Ledger string `json:"ledger"`
	Phase  Phase  `json:"phase"`
	// Primary is the address of Redis's primary; empty until it has answered. Fenced means that it
	// refuses writes.
	Primary  string `json:"primary"`
	Replicas int    `json:"replicas"`
	Fenced   bool   `json:"fenced"`
	// Balances is how many Redis had at the last comparison of all. Compared means that this has
	// ended, and Left is how many accounts the present pass has yet to compare.
	Balances int  `json:"balances"`
	Compared bool `json:"compared"`
	Left     int  `json:"left"`
	// IDs is how many ids are known to both sides.
	IDs int `json:"ids"`
	// IDSources say, for each script and pattern, how its ids are stored and how many were found.
	IDSources []string `json:"id_sources,omitempty"`
	// LagSeconds is the age of the oldest change that may not be compared yet.
	LagSeconds float64 `json:"lag_seconds"`
	// Differ counts the accounts with a Difference, and WithTerms those with Terms.
	Differ    int `json:"differ"`
	WithTerms int `json:"with_terms"`
	// Trouble says what the mover waits for; empty if it works.
	Trouble  string   `json:"trouble"`
	Warnings []string `json:"warnings,omitempty"`
}

// Serving says which side takes money.
func (s Status) Serving() string {
	switch {
	case s.Phase.ballastServes():
		return "Ballast serves"
	case s.Phase == Stopped, s.Fenced:
		return "Writes are stopped"
	case s.Phase == notBegun, s.Primary == "":
		return "The mover is starting"
	case s.Phase == Rehearsing:
		return "Redis serves, and Ballast is open for a rehearsal"
	}
	return "Redis serves"
}

// String describes the status in one line.
func (s Status) String() string {
	balances, differences := render.Count(s.Balances, "balance", "balances"), render.Count(s.Differ, "difference", "differences")
	if s.IDs > 0 {
		balances += ", " + render.Count(s.IDs, "id", "ids")
	}
	switch {
	case s.Trouble != "":
		return fmt.Sprintf("%s. %s", s.Serving(), s.Trouble)
	case !s.Compared && s.Left == 0:
		return s.Serving() + ". Listing the balances."
	case !s.Compared:
		return fmt.Sprintf("%s. Comparing %s: %d left, %s.", s.Serving(), balances, s.Left, differences)
	}
	return fmt.Sprintf("%s. %s, %s, lag %.2f s, %s.", s.Serving(), balances, render.Count(s.Replicas, "replica", "replicas"),
		s.LagSeconds, differences)
}

// hasDone reports whether there is nothing to do for a step.
func (s Status) hasDone(step Step) bool {
	return step == Show || step == Switch && s.Phase.ballastServes() || step == Back && s.Phase == Following && s.Primary != "" && !s.Fenced
}

// Kind says why an account differs.
type Kind string

// Kinds of differences. An operator can accept the first three.
const (
	// Charged: money has moved in Ballast while Redis serves.
	Charged Kind = "charged"
	// Missing: the account has money, and no key in Redis.
	Missing Kind = "missing"
	// Written: the balance in Redis has changed while Ballast serves.
	Written Kind = "written"
	// Unreadable: the key has no amount.
	Unreadable Kind = "unreadable"
	// Refused: the other side does not take the balance.
	Refused Kind = "refused"
	// Stray: Redis has booked a change under a key with a suffix such as ?id=. Account is that key.
	Stray Kind = "stray_key"
)

// Difference is an account that the mover leaves as it is.
type Difference struct {
	Account string `json:"account"`
	Kind    Kind   `json:"kind"`
	// Redis and Ballast are the balances as decimals; empty if there is none.
	Redis   string `json:"redis"`
	Ballast string `json:"ballast"`
	Detail  string `json:"detail"`

	last uint64 // of Charged: the newest entry
}

// Terms is what an account has that Redis cannot hold.
type Terms struct {
	Account string `json:"account"`
	Terms   string `json:"terms"`
}

const (
	// keptLists is how many of the lists that were shown last can be accepted.
	keptLists = 16
	// loggedDifferences is up to how many differences each gets a line in the log.
	loggedDifferences = 20
	noteEvery         = 5 * time.Second
)

// board has what the main loop shows to operators.
type board struct {
	mu          sync.Mutex
	say         func(format string, args ...any)
	now         Status
	differences map[string]Difference
	terms       map[string]string
	doubts      map[string]string // why each id is in doubt
	refused     []Doubt
	shown       []shownList
	current     time.Time // all changes before it are compared
	troubled    time.Time // since when
	noted       time.Time
}

type shownList struct {
	code        string
	differences []Difference
}

func newBoard(o Options) *board {
	return &board{
		say: o.Note, now: Status{Ledger: o.Ledger}, differences: map[string]Difference{}, terms: map[string]string{}, current: time.Now(),
	}
}

// update runs a function under the lock, with the figures up to date.
func (b *board) update(change func(*Status)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.now.Differ, b.now.WithTerms = len(b.differences), len(b.terms)
	b.now.LagSeconds = time.Since(b.current).Seconds()
	change(&b.now)
}

func (b *board) status() (now Status) {
	b.update(func(s *Status) { now = *s })
	return now
}

func (b *board) note(format string, args ...any) {
	b.update(func(*Status) { b.say(format, args...) })
}

func (b *board) setPhase(phase Phase) {
	b.update(func(s *Status) {
		if s.Phase != phase {
			b.say("Phase: %s.", phase)
		}
		if s.Phase.copiesFromRedis() != phase.copiesFromRedis() {
			b.shown, s.Warnings = nil, nil
		}
		s.Phase = phase
	})
}

func (b *board) setServers(found *servers) {
	if found.primary == nil {
		return
	}
	b.update(func(s *Status) {
		s.Primary, s.Replicas = found.primary.server.Address(), max(0, len(found.ours)-1)
		s.Fenced = found.isFenced(found.primary)
	})
}

func (b *board) setWarnings(warnings []string) {
	b.update(func(s *Status) {
		s.Warnings = warnings
		for _, warning := range warnings {
			b.say("warning: %s", warning)
		}
	})
}

func (b *board) setDoubts(reasons map[string]string) {
	b.update(func(*Status) { b.doubts = maps.Clone(reasons) })
}

// inDoubt returns the ids in doubt as of the last stop. While Redis serves, programs can claim a
// released id again, so such ids are left out.
func (b *board) inDoubt() (reasons map[string]string) {
	b.update(func(s *Status) {
		reasons = maps.Clone(b.doubts)
		maps.DeleteFunc(reasons, func(_, reason string) bool { return reason == Released && !s.Phase.ballastServes() })
	})
	return reasons
}

func (b *board) setTrouble(text string) {
	b.update(func(s *Status) {
		if s.Trouble == "" {
			b.troubled = time.Now()
		}
		if text != "" && text != s.Trouble {
			b.say("%s", text)
		}
		s.Trouble = text
	})
}

// interrupt shows that a session has ended.
func (b *board) interrupt(err error) {
	b.setTrouble("The mover connects again: " + err.Error())
	b.update(func(s *Status) { s.Compared, s.Left = false, 0 })
}

// troubledFor reports whether the mover has been waiting for at least so long.
func (b *board) troubledFor(d time.Duration) (troubled bool) {
	b.update(func(s *Status) { troubled = s.Trouble != "" && time.Since(b.troubled) >= d })
	return troubled
}

func (b *board) progress(left int) {
	b.update(func(s *Status) {
		s.Left = left
		if time.Since(b.noted) >= noteEvery {
			b.noted = time.Now()
			b.say("%s", *s)
		}
	})
}

// caughtUp shows that all changes before a time are compared.
func (b *board) caughtUp(to time.Time) {
	b.update(func(s *Status) {
		first := !s.Compared
		b.current = to
		s.Compared, s.Left = true, 0
		if first {
			b.say("%s", *s)
		}
	})
}

func (b *board) setAccount(account string, d Difference, terms string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if d.Kind != "" && d.Kind != b.differences[account].Kind && len(b.differences) < loggedDifferences {
		b.say("warning: account %q differs (%s): %s", account, d.Kind, d.Detail)
	}
	setOrDelete(b.differences, account, d)
	setOrDelete(b.terms, account, terms)
}

func setOrDelete[V comparable](m map[string]V, key string, value V) {
	if value == *new(V) {
		delete(m, key)
	} else {
		m[key] = value
	}
}

func (b *board) differing() (accounts []string) {
	b.update(func(*Status) { accounts = slices.Collect(maps.Keys(b.differences)) })
	return accounts
}

// show returns everything for an operator, and remembers which differences its code stands for.
func (b *board) show(withTerms bool) *Answer {
	a := &Answer{Differences: []Difference{}}
	b.update(func(s *Status) {
		a.Status, a.Refused = *s, b.refused
		var acceptable []Difference
		var content []byte
		for _, account := range slices.Sorted(maps.Keys(b.differences)) {
			d := b.differences[account]
			a.Differences = append(a.Differences, d)
			if d.Kind == Unreadable || d.Kind == Refused || d.Kind == Stray {
				continue
			}
			acceptable = append(acceptable, d)
			lost := d.Ballast
			if d.Kind == Written {
				lost = d.Redis
			}
			content = fmt.Appendf(content, "%q %s %s %t %d\n", d.Account, d.Kind, lost, d.Redis == "", d.last)
		}
		if len(acceptable) > 0 {
			a.Code = fmt.Sprintf("%.4x", sha256.Sum256(content))
			b.shown = slices.DeleteFunc(b.shown, func(l shownList) bool { return l.code == a.Code })
			b.shown = append(b.shown[max(0, len(b.shown)+1-keptLists):], shownList{a.Code, acceptable})
		}
		if withTerms {
			for _, account := range slices.Sorted(maps.Keys(b.terms)) {
				a.Terms = append(a.Terms, Terms{account, b.terms[account]})
			}
		}
	})
	return a
}

// takeShown returns the differences that a code stands for, once.
func (b *board) takeShown(code string) (seen []Difference) {
	b.show(false) // a mover that was started again knows the code too, if nothing has changed
	b.update(func(*Status) {
		if i := slices.IndexFunc(b.shown, func(l shownList) bool { return l.code == code }); i >= 0 {
			seen = b.shown[i].differences
			b.shown = slices.Delete(b.shown, i, i+1)
		}
	})
	return seen
}
