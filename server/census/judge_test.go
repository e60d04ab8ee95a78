package census

import "testing"

const idA, idB, idC, idC2 = "a/1", "b/1", "c/1", "c/2"

// voters of ids, each at the address of its name.
func voters(ids ...string) (list Members) {
	for _, id := range ids {
		list = append(list, Member{ID: id, Address: Name(id) + ":1", Voter: true})
	}
	return list
}

// follower is the answer of a member whose list may be out of date.
func follower(id string, members Members) Answer {
	return Answer{ID: id, Index: 10, Members: members}
}

// leader is the answer of a leader that a quorum has confirmed.
func leader(id string, index uint64, members Members) Answer {
	return Answer{ID: id, Index: index, Members: members, Confirmed: true}
}

func inEpoch(epoch uint64, a Answer) Answer {
	a.Epoch = epoch
	return a
}

func remembering(p Progress) Answer {
	a := follower(idA, voters(idA, idB, idC))
	a.Remembered = &p
	return a
}

// c is the member that asks. Its data directory was opened three times.
func c(address string) *Census {
	return New(Report{ID: idC, Boots: 3, Token: 33, Term: 5, Last: 100}, address, nil)
}

// Guard "rolled-back". Without it, a disk that was put back to an older copy votes again, without
// what it acknowledged.
func TestJudge(t *testing.T) {
	three, without, successor := voters(idA, idB, idC), voters(idA, idB), voters(idA, idB, idC2)
	member, fresh, joining := Log{Latest: three, WasMember: true}, Log{Empty: true}, Log{Latest: three}
	alone := Log{Latest: voters(idC), WasMember: true}
	recovered := inEpoch(7, follower(idA, voters(idA)))
	for _, row := range []struct {
		name    string
		log     Log
		address string
		answers []Answer
		want    Status
	}{
		{"no member answers", member, "c:1", nil, Unknown},
		{"a member that knows no cluster", member, "c:1", []Answer{{ID: idA}}, Unknown},
		{"its own answer does not count", member, "c:1", []Answer{leader(idC, 11, without)}, Unknown},
		{"a follower lists it", member, "c:1", []Answer{follower(idB, without), follower(idA, three)}, Listed},
		{"a sole voter's snapshot lacks it", member, "c:1", []Answer{follower(idA, voters(idA))}, Unconfirmed},
		{"all followers lack it", member, "c:1", []Answer{follower(idA, without), follower(idB, without)}, Unconfirmed},
		{"the leader lacks it", member, "c:1", []Answer{leader(idA, 11, without), follower(idB, three)}, Removed},
		{"a later leader lists it again", member, "c:1", []Answer{leader(idA, 11, without), leader(idB, 12, three)}, Listed},
		{"its addition was never committed", joining, "c:1", []Answer{leader(idA, 11, without)}, NotAdded},
		{"a new member", fresh, "c:1", []Answer{leader(idA, 11, without)}, NotAdded},
		{"an old disk", member, "c:1", []Answer{leader(idA, 12, successor)}, Replaced},
		{"a wiped disk", fresh, "c:1", []Answer{leader(idA, 12, successor)}, Replaced},
		{"a wiped disk, and no leader", fresh, "c:1", []Answer{follower(idA, successor), follower(idB, successor)}, Unconfirmed},
		{"a new member at another's address", fresh, "b:1", []Answer{leader(idA, 12, without)}, AddressTaken},
		{"a member at another's address", member, "b:1", []Answer{leader(idA, 12, three)}, Listed},

		{"fewer boots than remembered", member, "c:1", []Answer{remembering(Progress{Boots: 4, Token: 44})}, RolledBack},
		{"the same boots, another time", member, "c:1", []Answer{remembering(Progress{Boots: 3, Token: 44})}, RolledBack},
		{"an older term", member, "c:1", []Answer{remembering(Progress{Boots: 2, Term: 6})}, RolledBack},
		{"a shorter log", member, "c:1", []Answer{remembering(Progress{Boots: 2, Applied: 101})}, RolledBack},
		{"all that is remembered", member, "c:1", []Answer{remembering(Progress{Boots: 2, Term: 5, Applied: 100})}, Listed},
		{"what another epoch remembers", alone, "c:1", []Answer{inEpoch(9, remembering(Progress{Boots: 9}))}, Unknown},

		{"a recovered cluster of one", member, "c:1", []Answer{recovered}, LeftBehind},
		{"a new disk of the old epoch", fresh, "c:1", []Answer{recovered}, LeftBehind},
		{"its own epoch has a majority", member, "c:1", []Answer{recovered, follower(idB, three)}, Listed},
		{"it is a majority by itself", alone, "c:1", []Answer{recovered}, Unknown},
		{"the later epoch has no majority", member, "c:1", []Answer{inEpoch(7, follower(idA, voters(idA, "x/1", "y/1")))}, Unknown},
	} {
		t.Run(row.name, func(t *testing.T) {
			v := c(row.address).Judge(row.log, row.answers)
			if v.Status != row.want {
				t.Fatalf("%+v, want %s", v, row.want)
			}
			if v.Refused() && len(v.By) == 0 {
				t.Error("the verdict names no member")
			}
		})
	}
}

func TestOnlyALeaderWithoutAPendingChangeConfirms(t *testing.T) {
	two, three := voters(idA, idB), voters(idA, idB, idC)
	for name, row := range map[string]struct {
		view View
		want bool
	}{
		"a leader":                    {View{Latest: two, Committed: Configuration{4, two}, Leads: true}, true},
		"a follower":                  {View{Latest: two, Committed: Configuration{4, two}}, false},
		"a leader that adds a member": {View{Latest: three, Committed: Configuration{4, two}, Leads: true}, false},
	} {
		a := New(Report{ID: idA}, "a:1", nil).Answer(Report{ID: idC}, row.view)
		if a.Confirmed != row.want || len(a.Members) != len(row.view.Latest) {
			t.Errorf("%s answers %+v", name, a)
		}
	}
}

// An older disk can receive entries before it meets its witness. It has still forgotten its votes.
func TestARollbackOutlastsCatchingUp(t *testing.T) {
	answers := []Answer{remembering(Progress{Boots: 1, Token: 7, Term: 5, Applied: 90})}
	older := New(Report{ID: idC, Boots: 2, Token: 8, Term: 5, Last: 50}, "c:1", nil)
	if _, rolledBack := older.Check(answers); !rolledBack {
		t.Fatal("the older disk is not refused")
	}
	caughtUp := New(Report{ID: idC, Boots: 2, Token: 9, Term: 5, Last: 100}, "c:1", nil)
	caughtUp.Recall(older.Findings())
	if v := caughtUp.Judge(Log{}, answers); v.Status != RolledBack || caughtUp.MayVoteWith(answers[0].ID) {
		t.Errorf("at its next start it is %q", v.Status)
	}
	// The witness may have been the older copy itself. Without it, the cluster must start.
	accused := New(caughtUp.Opening(), "c:1", nil)
	accused.Recall(older.Findings())
	if v := accused.Judge(Log{}, []Answer{remembering(Progress{Boots: 1, Token: 6, Term: 5, Applied: 90})}); v.Refused() {
		t.Errorf("without its witness it is %q", v.Status)
	}
}

func TestARollbackEndsAllVoting(t *testing.T) {
	census := c("c:1")
	census.Check([]Answer{follower(idB, nil), inEpoch(7, follower(idA, nil))})
	if !census.MayVoteWith(idB) || census.MayVoteWith(idA) {
		t.Fatal("it must vote with b, which has answered, and only with b")
	}
	census.Check([]Answer{remembering(Progress{Boots: 9})})
	if census.MayVoteWith(idB) || census.Judge(Log{}, nil).Status != RolledBack {
		t.Fatal("it has forgotten the rollback")
	}
}
