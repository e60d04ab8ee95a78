package census

import (
	"fmt"
	"slices"
	"testing"
)

// What is remembered only rises, and what contradicts it is not taken for it.
func TestMemory(t *testing.T) {
	m := NewMemory(nil)
	say := func(boots, token, term, applied, last uint64) *Progress {
		return m.Exchange(Report{ID: idC, Last: last, Boots: boots, Token: token, Term: term, Applied: applied})
	}
	if f := say(1, 11, 2, 5, 5); f != nil {
		t.Fatalf("remembers %v of one that it has not heard", *f)
	}
	if f := say(1, 11, 2, 9, 12); f != nil {
		t.Fatalf("tells %v, which was reported since this opening", *f)
	}
	if f := say(2, 22, 3, 0, 12); f == nil || f.Applied != 9 {
		t.Fatalf("a restart: remembers %v", f)
	}
	// An older copy, opened as often: nothing of it is remembered.
	for range 2 {
		if f := say(2, 99, 9, 9, 99); f == nil || *f != (Progress{2, 22, 3, 9}) {
			t.Fatalf("remembers %v", f)
		}
	}
	if m.Boots(idC) != 2 || m.Boots(idA) != 0 {
		t.Error("boots", m.Boots(idC), m.Boots(idA))
	}
	kept, calls := map[string]Progress{}, 0
	keep := func(f map[string]Progress) error { kept = f; calls++; return nil }
	failing := func(map[string]Progress) error { return fmt.Errorf("no disk") }
	if m.Save(voters(idC), failing) == nil || m.Save(voters(idC), keep) != nil || m.Save(voters(idC), keep) != nil || calls != 1 {
		t.Fatalf("kept %d times", calls)
	}
	if kept[idC] != (Progress{2, 22, 3, 9}) || NewMemory(kept).Boots(idC) != 2 {
		t.Errorf("kept %v", kept)
	}
	if err := m.Save(voters(idA), keep); err != nil || len(kept) != 0 || m.Boots(idC) != 0 {
		t.Errorf("one that is no member is remembered: %v", kept)
	}
}

// A copy that is refused at its start must not count against the true disk, which has been opened
// as often.
func TestAQuestionIsNotRemembered(t *testing.T) {
	m := NewMemory(map[string]Progress{idC: reading(4, 5, 90, 100).Progress})
	question := reading(5, 5, 0, 100)
	question.Token, question.QuestionOnly = 1, true
	if m.Exchange(question) == nil {
		t.Fatal("a question gets no answer")
	}
	if disk := reading(5, 5, 0, 200); disk.Contradicts(*m.Exchange(disk)) {
		t.Fatal("the true disk is refused")
	}
}

// member is how a build hears what others say, and judges what it is told of itself.
type member struct {
	hear        func(m *Memory, report Report) *Progress
	contradicts func(self Report, remembered Progress) bool
}

var (
	present = member{(*Memory).Exchange, Report.Contradicts}
	// first is the first release, with which members of this build run in one cluster.
	first = member{firstHear, firstContradicts}
)

func firstContradicts(self Report, r Progress) bool {
	return r.Boots > self.Boots || r.Boots == self.Boots && r.Token != self.Token || r.Term > self.Term || r.Applied > self.Last
}

func firstHear(m *Memory, report Report) *Progress {
	before, known := m.progress[report.ID]
	if known && firstContradicts(report, before) {
		return &before
	}
	after := report.Progress
	after.Term, after.Applied = max(after.Term, before.Term), max(after.Applied, before.Applied)
	m.progress[report.ID] = after
	if !known {
		return nil
	}
	return &before
}

// reading is what a member says that was opened so many times.
func reading(boots, term, applied, last uint64) Report {
	return Report{ID: idC, Boots: boots, Token: 100 * boots, Term: term, Applied: applied, Last: last}
}

// overtakings are readings of one member, in the order in which they were made. In each row another
// fact changes on the way.
var overtakings = map[string][]Report{
	"term":                               {reading(1, 5, 90, 100), reading(1, 6, 90, 100), reading(1, 7, 90, 100)},
	"applied":                            {reading(1, 5, 90, 100), reading(1, 5, 150, 160), reading(1, 5, 250, 260)},
	"a conflicting end":                  {reading(1, 5, 90, 200), reading(1, 6, 95, 100), reading(1, 6, 100, 101)},
	"a snapshot that is being installed": {reading(1, 5, 90, 100), reading(1, 5, 900, 100), reading(1, 5, 900, 900)},
	"boots and token":                    {reading(1, 5, 90, 100), reading(2, 5, 0, 100), reading(2, 5, 90, 100)},
	"all": {
		reading(1, 5, 90, 100), reading(1, 6, 150, 160), reading(2, 6, 0, 160), reading(2, 7, 170, 180), reading(2, 8, 190, 200),
	},
}

// TestReadingsThatOvertakeEachOther has what a healthy member says arrive in every order, at a
// hearer that may be started again at any time with what it last kept. Nobody may take the member
// for one whose disk was rolled back, builds of the first release among them or not, and a disk
// that was rolled back is found all the same.
func TestReadingsThatOvertakeEachOther(t *testing.T) {
	for name, readings := range overtakings {
		t.Run(name, func(t *testing.T) {
			for _, pair := range []struct {
				who           string
				hearer, asker member
			}{
				{"both of this build", present, present},
				{"a hearer of the first release", first, present},
				{"a member of the first release", present, first},
			} {
				permute(readings, func(order []Report) {
					for restart := range len(order) + 1 {
						for kept := range restart + 1 {
							if at, by := refused(pair.hearer, pair.asker, order, restart, kept); by != nil {
								t.Fatalf("%s: %+v is refused by %+v; they arrived as %+v", pair.who, at, *by, order)
							}
						}
					}
				})
			}
		})
	}
}

// TestFirstReleaseIsSeenToFail: the orders above do show the fault.
func TestFirstReleaseIsSeenToFail(t *testing.T) {
	for name, readings := range overtakings {
		found := false
		permute(readings, func(order []Report) {
			_, by := refused(first, first, order, 0, 0)
			found = found || by != nil
		})
		if !found && name != "boots and token" { // those alone were right
			t.Errorf("%s: the first release refuses none", name)
		}
	}
}

// refused has a hearer told of the readings in an order, started again before the one with the
// index restart with what it had kept before that with the index kept. It returns a reading whose
// answer makes its member end. A process that a later one followed reads no answers.
func refused(hearer, asker member, order []Report, restart, kept int) (at Report, by *Progress) {
	memory, disk, newest := NewMemory(nil), map[string]Progress(nil), uint64(0)
	for i, report := range order {
		if i == kept {
			disk = NewMemory(memory.progress).progress
		}
		if i == restart {
			memory = NewMemory(disk)
		}
		newest = max(newest, report.Boots)
		answer := hearer.hear(memory, report)
		if report.Boots == newest && answer != nil && asker.contradicts(report, *answer) {
			return report, answer
		}
	}
	return at, nil
}

func permute(list []Report, yield func([]Report)) {
	var place func(order, rest []Report)
	place = func(order, rest []Report) {
		if len(rest) == 0 {
			yield(order)
		}
		for i := range rest {
			place(append(slices.Clone(order), rest[i]), slices.Delete(slices.Clone(rest), i, i+1))
		}
	}
	place(nil, list)
}

// TestRolledBackDisks are found whatever the order in which the member was heard before.
func TestRolledBackDisks(t *testing.T) {
	reports := []Report{reading(3, 5, 90, 100), reading(3, 6, 150, 160), reading(3, 7, 170, 180)}
	again := reading(3, 7, 0, 180)
	again.Token++
	for name, copied := range map[string]Report{
		"of an earlier opening":          reading(2, 5, 0, 100),
		"of the opening before, started": again,
		"of an older term":               reading(4, 6, 0, 180),
		"with a shorter log":             reading(4, 7, 0, 169),
	} {
		permute(reports, func(order []Report) {
			m := NewMemory(nil)
			for _, s := range order {
				m.Exchange(s)
			}
			for range 2 { // however often it asks
				if r := m.Exchange(copied); r == nil || !copied.Contradicts(*r) {
					t.Fatalf("%s: a copy is not found: %v", name, r)
				}
			}
		})
	}
}
