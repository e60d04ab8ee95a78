package census

import "slices"

// Log is what a member's own log says about its membership. Read it before asking the others.
type Log struct {
	// Empty means that the member has received nothing yet.
	Empty bool
	// Latest is its latest configuration, committed or not.
	Latest Members
	// WasMember means that a committed configuration has listed it: see WasMember.
	WasMember bool
}

// WasMember reports whether a configuration that is known to be committed lists id. configurations
// are those on the member's disk, oldest first, and everything up to the index committed is known
// to be committed. So is each configuration but the last, because raft begins a change of members
// only after the one before it is committed.
func WasMember(id string, configurations []Configuration, committed uint64) bool {
	for i, c := range configurations {
		if c.Lists(id) && (c.Index <= committed || i < len(configurations)-1) {
			return true
		}
	}
	return false
}

// Judge decides this member's status from the others' answers. The package comment has the rules.
func (c *Census) Judge(log Log, answers []Answer) Verdict {
	if v, refused := c.Check(answers); refused {
		return v
	}
	peers := c.ofEpoch(answers, c.opening.Epoch)
	if leader, ok := newestConfirmed(peers); ok {
		return c.byLeader(log, leader)
	}
	if v, ok := c.leftBehind(log, answers); ok {
		return v
	}
	return c.byFollowers(peers)
}

// ofEpoch returns the answers of other members that know a cluster of this recovery epoch.
func (c *Census) ofEpoch(answers []Answer, epoch uint64) []Answer {
	return slices.DeleteFunc(slices.Clone(answers), func(a Answer) bool {
		return a.Epoch != epoch || a.ID == c.opening.ID || len(a.Members) == 0
	})
}

// newestConfirmed returns the confirmed answer with the newest configuration. There can be two if
// the leader changed during the census.
func newestConfirmed(answers []Answer) (newest Answer, found bool) {
	for _, a := range answers {
		if a.Confirmed && (!found || a.Index > newest.Index) {
			newest, found = a, true
		}
	}
	return newest, found
}

// byLeader decides by a configuration that is known to be the current one.
func (c *Census) byLeader(log Log, leader Answer) Verdict {
	v := Verdict{By: []string{Name(leader.ID)}, Index: leader.Index, Other: c.conflict(leader.Members)}
	switch {
	case leader.Lists(c.opening.ID):
		v.Status = Listed
	case Name(v.Other.ID) == Name(c.opening.ID):
		v.Status = Replaced
	case log.WasMember:
		v.Status = Removed
	case log.Empty && v.Other.ID != "":
		v.Status = AddressTaken
	default:
		// It may have entries from an addition that was never committed. That can be repeated.
		v.Status = NotAdded
	}
	return v
}

// byFollowers decides by configurations that may be out of date, so it never refuses.
func (c *Census) byFollowers(answers []Answer) Verdict {
	v := Verdict{Status: Unknown}
	for _, a := range answers {
		if a.Lists(c.opening.ID) {
			return Verdict{Status: Listed, By: []string{Name(a.ID)}, Other: c.conflict(a.Members)}
		}
		v.Status, v.By = Unconfirmed, append(v.By, Name(a.ID))
		if v.Other.ID == "" {
			v.Other = c.conflict(a.Members)
		}
	}
	return v
}

// conflict returns another member that has this member's name, or else its address.
func (c *Census) conflict(members Members) Member {
	self := c.opening.ID
	if m, ok := members.find(func(m Member) bool { return m.ID != self && Name(m.ID) == Name(self) }); ok {
		return m
	}
	m, _ := members.find(func(m Member) bool { return m.ID != self && m.Address == c.address })
	return m
}

// leftBehind reports whether a majority of a later recovery epoch answers. It never does while a
// majority of this member's own epoch answers too: those members stop writing, but keep running, so
// that an operator can read them and choose between the histories.
func (c *Census) leftBehind(log Log, answers []Answer) (Verdict, bool) {
	epoch := c.opening.Epoch
	for _, a := range answers {
		epoch = max(epoch, a.Epoch)
	}
	if epoch == c.opening.Epoch {
		return Verdict{}, false
	}
	own := append(c.ofEpoch(answers, c.opening.Epoch), Answer{ID: c.opening.ID, Members: log.Latest})
	later := c.ofEpoch(answers, epoch)
	if formMajority(own) || !formMajority(later) {
		return Verdict{}, false
	}
	v := Verdict{Status: LeftBehind, Epoch: epoch}
	for _, a := range later {
		v.By = append(v.By, Name(a.ID))
	}
	return v, true
}

// formMajority reports whether those that answer are a majority in one of their configurations.
func formMajority(answers []Answer) bool {
	var ids []string
	for _, a := range answers {
		ids = append(ids, a.ID)
	}
	return slices.ContainsFunc(answers, func(a Answer) bool { return a.hasMajority(ids) })
}
