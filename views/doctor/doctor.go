// Package doctor explains in words what is wrong with a cluster, or soon will be. It turns what
// members report about themselves and each other into findings. Each finding says what to do and
// what not to do. The package itself asks no member.
package doctor

import (
	"cmp"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Finding is a condition that was found.
type Finding = conditions.Condition

// Member has the data about one member.
type Member struct {
	Name string
	// Listed means that the newest known configuration lists it. Voter means that it does so as a
	// voter.
	Listed, Voter bool
	// Status is its answer. If it is nil, there was none, and Err says why.
	Status *ballastv1.StatusResponse
	Err    string
	// Namesake is the answer of a process with its name but another data directory, if the listed
	// member itself gave none.
	Namesake *ballastv1.StatusResponse
	// Refused means that Err is its refusal of the caller's certificate or token.
	Refused bool
	// Asked is when it was asked for its status, by the caller's clock. Took is how long the answer
	// took.
	Asked time.Time
	Took  time.Duration
	// Examination is the result of its self-examination. If it is nil, there is none, and
	// ExamineErr says why.
	Examination *ballastv1.ExamineResponse
	ExamineErr  string
}

// Evidence is everything on which findings are based.
type Evidence struct {
	// At is when it was collected, by the caller's clock.
	At time.Time
	// Leader is the name of the leader, as the function Leader finds it; empty if none answers.
	Leader  string
	Members []*Member
	// DigestsDiffer means that not all members have the same state at DigestIndex.
	DigestsDiffer bool
	DigestIndex   uint64
	// Own is the caller's certificate; nil without TLS.
	Own *ballastv1.Certificate
	// Sinks and Archivers are those that the caller named.
	Sinks     []Sink
	Archivers []Archiver
	Callers   Callers
	// Attempts are the connections that were made to the addresses of callers.
	Attempts []Attempt
	// NeedsTLS means that a member requires certificates, and the caller had none.
	NeedsTLS bool
	// NoAddresses means that the caller gave none, so the defaults were asked.
	NoAddresses bool
	// PreferredLeader is that setting; empty if it is not set, or not known.
	PreferredLeader string
	// NeverBackedUp means that a planned cluster has neither an archiver nor a recorded backup.
	NeverBackedUp bool
}

// Judge returns all findings, the worst first.
func Judge(e *Evidence) []Finding {
	return diagnose(e, checkLayout, checkReplacements, checkExaminations, checkClocks, checkDisks, checkCertificates, checkWays,
		checkDistance, checkConfiguration, checkVersions, checkSinks, checkArchivers, checkLedgers, checkAttempts, checkRestore)
}

// Glance returns the findings that the status shows: what is wrong now, without advice on how the
// cluster is set up.
func Glance(e *Evidence) []Finding { return diagnose(e) }

func diagnose(e *Evidence, more ...func(*diagnosis)) []Finding {
	c := &diagnosis{Evidence: e}
	for _, check := range append([]func(*diagnosis){
		checkRejections, checkDisputes, checkHistories, checkAnswers, checkQuorum, checkFitness, checkAddresses, checkCopies, checkCallers,
	}, more...) {
		check(c)
		if c.over {
			break
		}
	}
	checkReported(c)
	slices.SortStableFunc(c.found, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return c.found
}

// Worst returns the worst severity of the findings; 0 if there are none.
func Worst(findings []Finding) (worst conditions.Severity) {
	for _, f := range findings {
		worst = max(worst, f.Severity)
	}
	return worst
}

// diagnosis has the evidence, and the findings so far.
type diagnosis struct {
	*Evidence
	found []Finding
	// over means that the remaining checks would give wrong advice.
	over bool
}

func (c *diagnosis) add(found ...Finding) { c.found = append(c.found, found...) }

// answering returns the members that reported their status.
func (c *diagnosis) answering() (list []*Member) {
	for _, m := range c.Members {
		if m.Status != nil {
			list = append(list, m)
		}
	}
	return list
}

// examined returns the members that examined themselves.
func (c *diagnosis) examined() (list []*Member) {
	for _, m := range c.Members {
		if m.Examination != nil {
			list = append(list, m)
		}
	}
	return list
}

// named returns the member of a name, or nil.
func (c *diagnosis) named(name string) *Member {
	for _, m := range c.Members {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// Starts reports whether a member answers although its raft does not run yet. It only reports its
// progress, and takes no part in the cluster.
func Starts(s *ballastv1.StatusResponse) bool {
	return s.GetPhase() == ballastv1.Phase_PHASE_STARTING || s.GetPhase() == ballastv1.Phase_PHASE_REPAIRING || Blank(s)
}

// Blank reports whether a member has no data, and waits until it can join or form its cluster.
func Blank(s *ballastv1.StatusResponse) bool { return s.GetPhase() == ballastv1.Phase_PHASE_BLANK }

// voters returns how many voters there are, and how many of them answer and have started.
func (c *diagnosis) voters() (all, answer int) {
	for _, m := range c.Members {
		if !m.Voter {
			continue
		}
		all++
		if m.Status != nil && !Starts(m.Status) {
			answer++
		}
	}
	return all, answer
}
