package leader

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/server/cluster"
)

// Judgement is what the members' digests show about this member's state.
type Judgement int

// Judgements. Members with the same log have the same state, so the digest of a majority of the
// voters is right.
const (
	// Undecided: no member differs, but too few have answered.
	Undecided Judgement = iota
	// Agreed: a majority of the voters has this member's digest.
	Agreed
	// Outvoted: a majority of the voters has another digest, so this member's state is wrong.
	Outvoted
	// NoMajority: digests differ and none is known to have a majority, so it is unclear which is
	// right.
	NoMajority
)

// Verdict is a judgement with its reasons.
type Verdict struct {
	Judgement Judgement
	// Index is the log index of the checkpoint.
	Index uint64
	// Own is this member's digest at the checkpoint, Majority the majority's, if there is one.
	Own, Majority page.Digest
	// Differ has the members whose digest is not the majority's, including this one. If there is no
	// majority, they differ from this member.
	Differ []raft.ServerID
	// LastAgreed is the latest checkpoint at which this member had the majority's digest, or 0.
	LastAgreed uint64
}

// String describes the verdict in words.
func (v Verdict) String() string {
	switch v.Judgement {
	case Agreed:
		return fmt.Sprintf("at checkpoint %d the majority has the digest %v, and so has this member", v.Index, v.Majority)
	case Outvoted:
		return fmt.Sprintf("at checkpoint %d the state of this member has the digest %v, and that of the majority %v", v.Index, v.Own, v.Majority)
	case NoMajority:
		return fmt.Sprintf("at checkpoint %d the state of this member has the digest %v, which differs from the digest of %s, "+
			"and no digest is known to be that of a majority",
			v.Index, v.Own, names(v.Differ))
	}
	return "too few members have reported their digests"
}

func names(ids []raft.ServerID) string {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = cluster.Name(id)
	}
	return strings.Join(list, ", ")
}

// reports has the checkpoints of each member that answered.
type reports map[raft.ServerID][]fsm.Checkpoint

// judge judges this member, self, by the reports, starting at its latest checkpoint. Checkpoints
// are part of the state, so a member that differs at one also differs at all later ones.
func judge(self raft.ServerID, voters []raft.ServerID, told reports) Verdict {
	var result, dispute Verdict
	for _, checkpoint := range told[self] {
		v := judgeAt(self, voters, told, checkpoint)
		switch {
		case v.Judgement == Outvoted:
			// For this judgement, an older verdict counts as much as a newer one. Continue only to
			// find where the members last agreed.
			if result.Judgement != Outvoted {
				result = v
			}
		case v.Judgement == NoMajority && dispute.Judgement == Undecided && result.Judgement == Undecided:
			dispute = v // an earlier doubt is settled by a later agreement
		case v.Judgement == Agreed && result.LastAgreed == 0:
			if result.Judgement == Undecided {
				result = v
			}
			result.LastAgreed = v.Index
		}
	}
	if result.Judgement == Outvoted || dispute.Judgement == Undecided || resolved(dispute, result) {
		return result
	}
	dispute.LastAgreed = result.LastAgreed
	return dispute
}

// resolved reports whether an older checkpoint shows that all members in a dispute are wrong.
func resolved(dispute, older Verdict) bool {
	return older.Judgement == Agreed && !slices.ContainsFunc(dispute.Differ, func(id raft.ServerID) bool {
		return !slices.Contains(older.Differ, id)
	})
}

// judgeAt judges by one checkpoint of this member.
func judgeAt(self raft.ServerID, voters []raft.ServerID, told reports, own fsm.Checkpoint) Verdict {
	v := Verdict{Index: own.Index, Own: own.Digest}
	digests := at(told, own.Index)
	votes := map[page.Digest]int{}
	for _, id := range voters {
		if digest, ok := digests[id]; ok {
			votes[digest]++
			if votes[digest] > len(voters)/2 {
				v.Majority, v.Judgement = digest, Agreed
			}
		}
	}
	agreed := own.Digest
	if v.Judgement == Agreed {
		agreed = v.Majority
	}
	for id, digest := range digests {
		if digest != agreed {
			v.Differ = append(v.Differ, id)
		}
	}
	slices.Sort(v.Differ)
	switch {
	case v.Judgement == Agreed && v.Majority != own.Digest:
		v.Judgement = Outvoted
	case v.Judgement == Undecided && disputed(self, voters, v.Differ):
		v.Judgement = NoMajority
	}
	return v
}

// disputed reports whether the difference involves voters. Non-voters cannot cast doubt on a
// majority.
func disputed(self raft.ServerID, voters, differ []raft.ServerID) bool {
	return slices.Contains(voters, self) && slices.ContainsFunc(differ, func(id raft.ServerID) bool { return slices.Contains(voters, id) })
}

// at returns the members' digests at an index.
func at(told reports, index uint64) map[raft.ServerID]page.Digest {
	digests := map[raft.ServerID]page.Digest{}
	for id, list := range told {
		if i := slices.IndexFunc(list, func(c fsm.Checkpoint) bool { return c.Index == index }); i >= 0 {
			digests[id] = list[i].Digest
		}
	}
	return digests
}
