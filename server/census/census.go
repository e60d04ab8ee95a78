package census

import (
	"slices"
	"sync"

	"github.com/ballastdb/ballast/internal/guard"
)

// Census is one member's part in the census, from its start to its end. Its methods may be called
// from several goroutines.
type Census struct {
	// Memory has what the other members reported.
	*Memory
	// opening is what the disk had at the start. The others' memories are compared with this, so
	// that a rolled-back member cannot hide its loss by catching up.
	opening Report
	address string

	mu sync.Mutex
	// checkedBy has the members that have answered since the start.
	checkedBy map[string]bool
	// refusal is set for good once a witness has shown that the disk is a copy.
	refusal  *Verdict
	findings Findings
}

// New starts the census of a member. opening describes its disk before raft runs, address is its
// member address, and saved is what Memory.Save stored in its last run.
func New(opening Report, address string, saved map[string]Progress) *Census {
	opening.QuestionOnly = true
	return &Census{Memory: NewMemory(saved), opening: opening, address: address, checkedBy: map[string]bool{}}
}

// Opening returns the report about the disk as it was at the start.
func (c *Census) Opening() Report { return c.opening }

// Report returns the report of the running member.
func (c *Census) Report(term, applied, last uint64) Report {
	r := Report{ID: c.opening.ID, Epoch: c.opening.Epoch, Progress: c.opening.Progress, Last: last, Opening: &c.opening}
	r.Term = term
	r.Applied = applied
	return r
}

// View is what a running member knows about the cluster's members.
type View struct {
	// Latest is the latest configuration in its log, committed or not.
	Latest Members
	// Committed is the latest configuration that it knows to be committed.
	Committed Configuration
	// Leads means that a quorum confirmed this member as the leader after the report arrived, and
	// that Committed was read after that.
	Leads bool
	// Running describes the opening of the process that answered under the reporting member's id at
	// that member's address in Latest, after the report arrived. nil: no such answer is known.
	Running *Report
}

// Answer answers another member's report. It remembers the report if that member is listed, unless
// the report comes from a duplicate.
func (c *Census) Answer(report Report, view View) Answer {
	answer := Answer{ID: c.opening.ID, Epoch: c.opening.Epoch}
	if len(view.Latest) > 0 {
		answer.Configuration = Configuration{Index: max(view.Committed.Index, 1), Members: view.Latest}
		answer.Confirmed = view.Leads && slices.Equal(view.Latest, view.Committed.Members)
	}
	if !guard.On("confirmed-members") && view.Committed.Index > 0 {
		answer.Configuration, answer.Confirmed = view.Committed, true
	}
	if report.Epoch != c.opening.Epoch {
		return answer
	}
	listed, isListed := view.Latest.withID(report.ID)
	switch {
	case !isListed || report.ID == c.opening.ID:
		report.QuestionOnly = true
	case c.duplicates(report, view.Running):
		report.QuestionOnly = true
		answer.Original = listed.Address
	default:
		c.noteDisk(report)
	}
	answer.Remembered = c.Exchange(report)
	return answer
}

// duplicates reports whether a report comes from a second process beside the running one. A running
// process on a disk that was rolled back has no claim to its place.
func (c *Census) duplicates(report Report, running *Report) bool {
	if running == nil || running.sameOpening(report.Progress) {
		return false
	}
	remembered, known := c.remembered(report.ID)
	return !known || !running.Contradicts(remembered)
}

// Check compares what the others know with this member's disk. It returns the verdict Duplicate or
// RolledBack, and true, if any answer since the start has shown that the disk is a copy. Duplicate
// goes first, because the remedy for a rollback would remove the healthy original.
func (c *Census) Check(answers []Answer) (Verdict, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range answers {
		if a.Epoch != c.opening.Epoch {
			continue
		}
		c.checkedBy[a.ID] = true
		if a.Remembered != nil && c.lacks(*a.Remembered) && c.refusal == nil && guard.On("rolled-back") {
			c.refusal = &Verdict{Status: RolledBack, By: []string{Name(a.ID)}, Remembered: *a.Remembered}
			c.findings.Forgotten = a.Remembered.Token
		}
		if a.Original != "" {
			c.refusal = &Verdict{Status: Duplicate, By: []string{Name(a.ID)}, Original: a.Original}
		}
	}
	if c.refusal == nil {
		return Verdict{}, false
	}
	return *c.refusal, true
}

// lacks reports whether this disk has lost something that another member remembers. An earlier
// proof counts only while its witness repeats it, because the witness may have been the older copy.
func (c *Census) lacks(remembered Progress) bool {
	return c.opening.Contradicts(remembered) || remembered.Token != 0 && remembered.Token == c.findings.Forgotten
}

// MayVoteWith reports whether this member may vote for the member with this id, or ask for its
// vote. It may if that member has answered since the start, and no answer has shown that its disk
// is a copy.
//
// The rule needs no majority, so it never holds up an election: two members that can exchange a
// vote can also exchange a report.
func (c *Census) MayVoteWith(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refusal == nil && (c.checkedBy[id] || !guard.On("census-before-vote"))
}
