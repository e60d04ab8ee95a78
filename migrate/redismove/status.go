package redismove

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/redisbook"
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
	// LagSeconds is the age of the oldest change that may not be copied and compared yet.
	LagSeconds float64 `json:"lag_seconds"`
	// RedisEntry is the entry up to which Redis is current; 0 while the mover copies from Redis.
	RedisEntry uint64 `json:"redis_entry,omitempty"`
	// Unbooked counts the entries that wait for an operator, and OpenTopUps the top-ups, while the
	// phase is Settling.
	Unbooked   int `json:"unbooked,omitempty"`
	OpenTopUps int `json:"open_top_ups,omitempty"`
	// OnlyInRedis counts the ids that Redis has taken after the switch, and that Ballast lacks.
	OnlyInRedis int `json:"only_in_redis,omitempty"`
	// LostData means that Redis has gone back to a time before the switch, or has missed entries.
	LostData bool `json:"lost_data,omitempty"`
	// Differ counts the accounts with a Difference, and WithTerms those with Terms.
	Differ    int `json:"differ"`
	WithTerms int `json:"with_terms"`
	// Trouble says what the mover waits for; empty if it works.
	Trouble string `json:"trouble"`
	// Warnings are what the checklist found when the mover connected, and has found ever since.
	Warnings []string `json:"warnings,omitempty"`
}

// WaitsForBallast begins Status.Trouble while Ballast does not answer.
const WaitsForBallast = "Waiting for Ballast: "

const feedIsSilent = WaitsForBallast + "its feed is silent"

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
	case s.Phase == Settling && s.Compared:
		return fmt.Sprintf("%s. Settling: Redis is current up to entry %d, except for %s and %s.", s.Serving(), s.RedisEntry,
			render.Count(s.Unbooked, "listed entry", "listed entries"), render.Count(s.OpenTopUps, "open top-up", "open top-ups"))
	case !s.Compared && s.Left == 0:
		return s.Serving() + ". Listing the balances."
	case !s.Compared:
		return fmt.Sprintf("%s. Comparing %s: %d left, %s.", s.Serving(), balances, s.Left, differences)
	}
	text := fmt.Sprintf("%s. %s, %s, lag %.2f s, %s.", s.Serving(), balances, render.Count(s.Replicas, "replica", "replicas"),
		s.LagSeconds, differences)
	if s.Phase == Switched && s.RedisEntry > 0 {
		text += fmt.Sprintf(" Redis is current up to entry %d.", s.RedisEntry)
	}
	return text
}

// hasDone reports whether there is nothing to do for a request.
func (s Status) hasDone(r *Request) bool {
	isBack := s.Phase == Following && s.Primary != "" && !s.Fenced
	return r.Step == Show || r.Step == Switch && s.Phase.ballastServes() || r.Step == Back && isBack && !r.decides()
}

// Kind says why an account differs.
type Kind string

// Kinds of differences. An operator can accept the first four.
const (
	// Charged: money has moved in Ballast while Redis serves.
	Charged Kind = "charged"
	// Missing: the account has money, and no key in Redis.
	Missing Kind = "missing"
	// Written: the balance in Redis has changed while Ballast serves.
	Written Kind = "written"
	// Lost: Redis has lost data while it served, and has another balance than the ledger had then.
	Lost Kind = "lost"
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

	last     uint64 // if money has moved in Ballast while Redis serves: the newest entry
	distance int64  // of Written, if the key exists: what Redis has more than it should
}

// shows reports whether the difference includes all of an account's movement.
func (d Difference) shows(m movement) bool { return d.last != 0 && d.last == m.Last }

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
	unmoved     []Doubt
	unbooked    []Unbooked
	servers     []*redisbook.Server // the primary first
	shown       []shownList
	current     time.Time // all changes before it are compared
	inRedis     time.Time // Redis has all entries before it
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
	b.now.Unbooked, b.now.OnlyInRedis = len(b.unbooked), len(b.unmoved)
	b.now.LagSeconds = time.Since(b.current).Seconds()
	if b.now.Phase == Switched {
		b.now.LagSeconds = time.Since(earliest(b.current, b.inRedis)).Seconds()
	}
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
			b.shown, b.inRedis = nil, time.Now()
			s.Warnings, s.RedisEntry, s.OpenTopUps = nil, 0, 0
		}
		if phase == Settling { // nothing is compared
			clear(b.differences)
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
		s.LostData = found.notes.LostData && s.Phase == Switched
		b.servers = []*redisbook.Server{found.primary.server}
		for _, n := range where(found.ours, func(n *node) bool { return n != found.primary }) {
			b.servers = append(b.servers, n.server)
		}
	})
}

// serversToAsk returns the servers that may know that an operator has gone back without Ballast.
func (b *board) serversToAsk() (servers []*redisbook.Server) {
	b.update(func(s *Status) {
		if s.Phase.copiesToRedis() {
			servers = b.servers
		}
	})
	return servers
}

// showLeft shows that Redis serves, before Ballast has recorded that.
func (b *board) showLeft(entry uint64) {
	b.update(func(s *Status) {
		if s.Phase.copiesToRedis() {
			b.say("An operator has gone back without Ballast. Redis is current up to entry %d.", entry)
			s.Phase, s.RedisEntry = Settling, entry
			s.Fenced, s.Compared = false, false
			clear(b.differences)
		}
	})
}

// copied shows Redis's position, and the time before which Redis has all entries.
func (b *board) copied(entry uint64, asOf time.Time) {
	b.update(func(s *Status) {
		s.RedisEntry = entry
		if asOf.After(b.inRedis) {
			b.inRedis = asOf
		}
	})
}

func (b *board) setUnbooked(list []Unbooked) { b.update(func(*Status) { b.unbooked = list }) }

func (b *board) setUnmoved(list []Doubt) {
	b.update(func(*Status) {
		if len(list) > len(b.unmoved) {
			b.say("warning: Redis has taken %s that Ballast lacks. To list them: ballast redis move status",
				render.Count(len(list), "id", "ids"))
		}
		b.unmoved = list
	})
}

// has reports whether there is a difference of a kind.
func (b *board) has(kind Kind) (has bool) {
	b.update(func(*Status) {
		for _, d := range b.differences {
			if has = d.Kind == kind; has {
				return
			}
		}
	})
	return has
}

func (b *board) setWarnings(warnings []string) {
	b.update(func(s *Status) {
		s.Warnings = warnings
		for _, warning := range warnings {
			b.say("warning: %s", warning)
		}
	})
}

// keepWarnings drops the warnings that a newer checklist lacks. An accepted check has no advice.
func (b *board) keepWarnings(checks []Check) {
	b.update(func(s *Status) {
		s.Warnings = slices.DeleteFunc(slices.Clone(s.Warnings), func(warning string) bool {
			return !slices.ContainsFunc(checks, func(c Check) bool { return strings.HasPrefix(warning, c.Detail) })
		})
	})
}

func (b *board) setDoubts(reasons map[string]string) {
	b.update(func(*Status) { b.doubts = maps.Clone(reasons) })
}

// inDoubt returns the ids in doubt as of the last stop. While Redis serves, programs can claim a
// released id again, so such ids are left out, unless they explain a loss.
func (b *board) inDoubt() (reasons map[string]string) {
	lost := b.has(Lost)
	b.update(func(s *Status) {
		reasons = maps.Clone(b.doubts)
		maps.DeleteFunc(reasons, func(_, reason string) bool { return reason == Released && !s.Phase.ballastServes() && !lost })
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
		a.Status, a.Refused, a.UnbookedEntries = *s, b.refused, b.unbooked
		a.OnlyInRedisIDs = b.unmoved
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
				lost = fmt.Sprint(d.distance) // both balances change with each entry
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
