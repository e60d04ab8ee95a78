package linearizability

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// Fault is a kind of injected failure.
type Fault string

// Faults. A fault with a target hits one member, chosen by its role at that moment.
const (
	Kill           Fault = "kill -9"                        // and start again when the step ends
	Pause          Fault = "pause"                          // SIGSTOP, SIGCONT when the step ends
	Restart        Fault = "restart"                        // SIGTERM, start again when the step ends
	Transfer       Fault = "transfer leadership"            // to a member that the leader picks
	Isolate        Fault = "isolate"                        // from all members, both ways
	CutFrom        Fault = "cut what it sends to members"   // one way
	CutTo          Fault = "cut what members send to it"    // the other way
	HoldRequests   Fault = "hold requests of clients to it" // they arrive when the step ends
	HoldAnswers    Fault = "hold its answers to clients"    // likewise
	StallLog       Fault = "stall its log writes"           // each write waits
	JumpClock      Fault = "jump its clock"                 // and back when the step ends
	KillAll        Fault = "kill -9 all"                    // and start again when the step ends
	HoldThenKill   Fault = "hold its answers, then kill -9" // changes take effect without an answer
	IsolateAndKill Fault = "isolate, later kill -9"         // what it has not sent is lost
	StayAway       Fault = "stay away beyond the log"       // isolated until it needs a snapshot
	DamageDisk     Fault = "kill -9 and damage its disk"    // its newest snapshot
	DamageMemory   Fault = "damage its memory"              // a balance; it exits when it notices
)

// Target chooses a member by its role when the step begins.
type Target uint8

// Targets.
const (
	Leader Target = iota
	FirstFollower
	SecondFollower
)

func (t Target) String() string {
	return [...]string{"leader", "first follower", "second follower"}[t]
}

// Step is a quiet period, followed by one or two faults at the same time.
type Step struct {
	Peace, Lasts time.Duration
	Faults       []TargetedFault
}

// TargetedFault is a fault and the member that it hits.
type TargetedFault struct {
	Fault  Fault
	Target Target
	// Clock is how far JumpClock jumps; Stall is how long each write waits for StallLog.
	Clock, Stall time.Duration
}

// String formats the step for the log.
func (s Step) String() string {
	var texts []string
	for _, f := range s.Faults {
		text := fmt.Sprintf("%s (%s)", f.Fault, f.Target)
		if f.Clock != 0 {
			text += " by " + f.Clock.String()
		}
		if f.Stall != 0 {
			text += " for " + f.Stall.String()
		}
		texts = append(texts, text)
	}
	return fmt.Sprintf("%s, for %s", strings.Join(texts, " and "), s.Lasts.Round(time.Millisecond))
}

// all lists the faults for a random schedule. Expensive ones are listed less often, so they are
// chosen less often.
var all = []Fault{
	Kill, Kill, Pause, Pause, Restart, Transfer, Transfer, Isolate, Isolate, CutFrom, CutTo,
	HoldRequests, HoldAnswers, StallLog, JumpClock, HoldThenKill, IsolateAndKill, KillAll,
}

// installing lists the faults for rounds in which members need snapshots. They disturb the transfer
// at the receiver, the member that sends the pages, and the leader.
var installing = []Fault{
	StayAway, StayAway, StayAway, StayAway, StayAway, Kill, Kill, Kill, Pause, Restart, Transfer, Transfer, Isolate, IsolateAndKill,
	KillAll, StallLog, DamageDisk, DamageDisk, DamageMemory,
}

// alone reports whether a fault comes without a second one: the other members must be able to go
// on, or to help.
func (f Fault) alone() bool { return f == StayAway || f == DamageDisk || f == DamageMemory }

// Schedule draws the steps of one round of the given length.
func Schedule(r *rand.Rand, length time.Duration, from []Fault) (steps []Step) {
	for total := time.Duration(0); total < length; {
		s := Step{Peace: between(r, 300*time.Millisecond, 1500*time.Millisecond), Lasts: between(r, 300*time.Millisecond, 3*time.Second)}
		s.Faults = append(s.Faults, draw(r, from))
		if r.IntN(4) == 0 && !s.Faults[0].Fault.alone() {
			second := draw(r, from)
			twoClocks := second.Fault == JumpClock && s.Faults[0].Fault == JumpClock // log time would follow them
			if !second.Fault.alone() && !twoClocks && (second.Target != s.Faults[0].Target || second.Fault != s.Faults[0].Fault) {
				s.Faults = append(s.Faults, second)
			}
		}
		steps = append(steps, s)
		total += s.Peace + s.Lasts
	}
	return steps
}

func draw(r *rand.Rand, from []Fault) TargetedFault {
	f := TargetedFault{Fault: from[r.IntN(len(from))]}
	if r.IntN(3) == 0 { // mostly the leader
		f.Target = FirstFollower + Target(r.IntN(2))
	}
	switch f.Fault {
	case JumpClock:
		jumps := []time.Duration{
			time.Second, 5 * time.Second, time.Hour, 365 * 24 * time.Hour,
			-time.Second, -5 * time.Second, -time.Hour, -365 * 24 * time.Hour,
		}
		f.Clock = jumps[r.IntN(len(jumps))]
	case StallLog:
		f.Stall = between(r, 50*time.Millisecond, 1500*time.Millisecond)
	}
	return f
}

func between(r *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(r.Int64N(int64(to-from)))
}
