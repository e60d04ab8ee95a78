package spare

import (
	"errors"
	"slices"
	"strings"
)

// Flaws is a set of reasons against a voter as leader. A higher value is worse than a lower one.
type Flaws uint

// The flaws, from the slightest to the gravest. With all but the last two, a voter can be elected.
const (
	// NarrowLink means that the leader's appends have recently waited for the link to the voter.
	NarrowLink Flaws = 1 << iota
	// Doubtful means that the voter has recently failed the leader's checks.
	Doubtful
	// CutOff means that the voter reaches a majority, but not every voter that answers.
	CutOff
	// LacksHistory means that another voter has history which this one lacks.
	LacksHistory
	// BadSnapshot means that the voter cannot read its latest snapshot.
	BadSnapshot
	// CatchingUp means that the voter lags, or has not heard from the leader yet.
	CatchingUp
	// LowDisk means that the voter is low on disk space.
	LowDisk
	// Unanswered means that a majority gets no answer at the voter's client address.
	Unanswered
	// Unwell means that a majority finds the voter too slow.
	Unwell
	// Isolated means that the voter reaches no majority at the member addresses.
	Isolated
	// Broken means that the voter is down, or gets no entries.
	Broken
)

const (
	// Unelectable has the flaws with which a voter cannot be elected.
	Unelectable = Isolated | Broken
	// Poor has the flaws with which a voter would lead badly.
	Poor = CutOff | LacksHistory | BadSnapshot | Unanswered | CatchingUp | LowDisk | Unwell
)

// Candidate is a voter with all that speaks against it as leader.
type Candidate struct {
	Name  string
	Flaws Flaws

	// findings are in the order in which they explain most.
	findings []finding
}

// finding is one flaw, in words that follow the voter's name.
type finding struct {
	flaw Flaws
	text string
}

// Has reports whether the candidate has one of these flaws.
func (c Candidate) Has(flaws Flaws) bool { return c.Flaws&flaws != 0 }

// Check returns nil unless the candidate has one of these flaws. Otherwise it names the flaw.
func (c Candidate) Check(flaws Flaws) error {
	if why := c.Why(flaws); why != "" {
		return errors.New(c.Name + " " + why)
	}
	return nil
}

// Why is Check in words that follow the candidate's name, or "".
func (c Candidate) Why(flaws Flaws) string {
	for _, f := range c.findings {
		if f.flaw&flaws != 0 {
			return f.text
		}
	}
	return ""
}

// CanLead says whether a voter can lead, and why not.
func (vs Voters) CanLead(name string) Candidate {
	c, v := Candidate{Name: name}, vs.named(name)
	note := func(flaw Flaws, found bool, text string) {
		if found {
			c.Flaws |= flaw
			c.findings = append(c.findings, finding{flaw, text})
		}
	}
	lags := v.Problem == catchingUp || v.Problem == leaderless
	note(Broken, v.Problem != "" && !lags, v.Problem)
	note(CatchingUp, lags, v.Problem)
	note(LowDisk, v.lowDisk, "is low on disk space")
	note(Broken, vs.any(func(other Voter) bool { return slices.Contains(other.lagging, name) }), "does not keep up with the leader's log")
	note(Unwell, vs.any(func(other Voter) bool { return slices.Contains(other.unwell, name) }), "is unwell")

	unreached, running := vs.unreachedBy(v)
	note(Isolated, len(vs)-len(unreached) <= len(vs)/2, cannotReach(unreached))
	note(CutOff, len(running) > 0, cannotReach(running))
	unanswered := vs.any(func(other Voter) bool { return slices.Contains(other.unanswered, name) })
	note(Unanswered, unanswered, "does not answer at its client address")
	note(BadSnapshot, v.badSnapshot, "cannot read its latest snapshot")
	note(LacksHistory, vs.any(v.canCopyFrom), "lacks a part of the history")
	note(Doubtful, v.Doubtful, "has recently been slow")
	note(NarrowLink, v.Narrow, "has a narrow link")
	return c
}

// CanReplace reports whether the other voters can elect one of themselves without the named one.
func (vs Voters) CanReplace(name string) bool { return vs.connected(vs.usable(name), len(vs)/2+1) }

// CanWinWithout reports whether a voter reaches a majority that does not include the absent one.
func (vs Voters) CanWinWithout(name, absent string) bool {
	unreached := vs.named(name).Unreached
	reached := slices.DeleteFunc(vs.usable(absent), func(other string) bool { return slices.Contains(unreached, other) })
	return len(reached) > len(vs)/2
}

// unreachedBy returns the voters that v cannot connect to, and those among them that could follow.
func (vs Voters) unreachedBy(v Voter) (all, running []string) {
	for _, other := range vs {
		if !slices.Contains(v.Unreached, other.Name) {
			continue
		}
		all = append(all, other.Name)
		if other.Problem == "" {
			running = append(running, other.Name)
		}
	}
	return all, running
}

func cannotReach(names []string) string {
	return "cannot reach the member address of " + strings.Join(names, " or ")
}

// canCopyFrom reports whether another voter has history which v lacks. Of two voters that can fill
// each other's holes, only the one that lacks more counts as lacking.
func (v Voter) canCopyFrom(other Voter) bool {
	return other.history.Lacks() < v.history.Lacks() && other.history.CanFill(v.history)
}

func (vs Voters) any(is func(Voter) bool) bool { return slices.ContainsFunc(vs, is) }
