// Package spare decides whether writes go on if a member stops now. The leader's alert, the status,
// the doctor and every tool that stops or removes a member ask it. It judges what the members
// report, and asks none of them. CanLead decides whether a voter can lead.
//
// Writes go on if a majority of the voters remains that have caught up, have room on their disks,
// and all reach each other. It is not enough that one of them reaches the others, because only the
// voter with the longest log may be able to win the election. The remaining voters must also have
// the history, in which the leader looks up callers' own ids.
package spare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/copies"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Voters are all voters of a cluster, including those that have not answered.
type Voters []Voter

// Of returns the voters among the members of a configuration, as these statuses describe them.
func Of(members []*ballastv1.Member, statuses []*ballastv1.StatusResponse) (voters Voters) {
	byID := map[string]*ballastv1.StatusResponse{}
	for _, s := range statuses {
		byID[s.GetId()] = s
	}
	for _, m := range members {
		if m.GetRole() == ballastv1.Role_ROLE_VOTER {
			voters = append(voters, VoterOf(m.GetName(), byID[m.GetId()]))
		}
	}
	return voters
}

// TooFew reports whether there are only one or two voters, which never have a spare.
func (vs Voters) TooFew() bool { return len(vs) < 3 }

// MayStop returns nil if writes go on when the named member stops. Otherwise it names the reason.
func (vs Voters) MayStop(name string) error {
	if !vs.has(name) {
		return nil
	}
	if why := cmp.Or(vs.obstacle(name, len(vs)), vs.soleHistory(name)); why != "" {
		return fmt.Errorf("writes would stop without %s, because %s", name, why)
	}
	return nil
}

// MayRemove is MayStop for a member that leaves the cluster, so that it needs only a majority of
// the remaining voters. Replacing a voter that is silent or has a low disk is the cure for other
// low disks, so these do not prevent it. An unwell voter does not prevent replacing a silent one.
// The history is left to the commands that remove members, which know about non-voters too.
func (vs Voters) MayRemove(name string) error {
	if !vs.has(name) {
		return nil
	}
	leaving := vs.named(name)
	vs = slices.Clone(vs)
	for i := range vs {
		vs[i].lowDisk = vs[i].lowDisk && !leaving.silent && !leaving.lowDisk
		if leaving.silent {
			vs[i].unwell = nil
		}
	}
	if why := vs.obstacle(name, len(vs)-1); why != "" {
		return fmt.Errorf("writes would stop after the removal of %s, because %s", name, why)
	}
	return nil
}

// MayRestart is MayStop for a restart, which may be the repair. So it also allows the restart of a
// broken member if writes have stopped already.
func (vs Voters) MayRestart(name string) error {
	if vs.problem(name) != "" && vs.Down() {
		return nil
	}
	return vs.MayStop(name)
}

// Spare returns nil if any one voter may stop. Otherwise it names those that must not, and why.
func (vs Voters) Spare() error {
	var needed []string
	for _, v := range vs {
		if vs.MayStop(v.Name) != nil {
			needed = append(needed, v.Name)
		}
	}
	if len(needed) == 0 {
		return nil
	}
	why := vs.reasons("")
	if vs.obstacle(needed[0], len(vs)) == "" {
		why = vs.soleHistory(needed[0])
	}
	return fmt.Errorf("writes would stop without %s, because %s", strings.Join(needed, " or "), why)
}

// Well returns nil if writes can rely on the named member, or if it does not vote.
func (vs Voters) Well(name string) error {
	if problem := vs.problem(name); problem != "" {
		return errors.New(name + " " + problem)
	}
	for _, other := range vs.usable(name) {
		if why := vs.cut(name, other); why != "" {
			return errors.New(why)
		}
	}
	return nil
}

// Down reports whether writes have stopped already, for lack of a leader or of disk space.
func (vs Voters) Down() bool {
	var led, blocked bool
	roomy := 0
	for _, v := range vs {
		led = led || v.hasLeader
		blocked = blocked || v.blocksWrites
		if !v.silent && !v.lowDisk {
			roomy++
		}
	}
	return !led || blocked && roomy <= len(vs)/2
}

// obstacle says why the voters other than one cannot form a majority of so many, or is empty.
func (vs Voters) obstacle(without string, voters int) string {
	if vs.connected(vs.usable(without), voters/2+1) {
		return ""
	}
	return vs.reasons(without)
}

// soleHistory says that the other voters lack history which the named voter has, or is empty.
func (vs Voters) soleHistory(name string) string {
	var others []copies.Holding
	for _, v := range vs {
		if v.Name != name {
			others = append(others, v.history)
		}
	}
	if copies.Count(others).Least > 0 || copies.Count(append(others, vs.named(name).history)).Least == 0 {
		return ""
	}
	return name + " has history that the other voters are still copying"
}

// connected reports whether so many of the named voters all reach each other.
func (vs Voters) connected(names []string, needed int) bool {
	if needed == 0 || len(names) < needed {
		return needed == 0
	}
	first, rest := names[0], names[1:]
	reached := slices.DeleteFunc(slices.Clone(rest), func(other string) bool { return vs.cut(first, other) != "" })
	return vs.connected(reached, needed-1) || len(reached) < len(rest) && vs.connected(rest, needed)
}

// reasons lists what is wrong with the voters other than one.
func (vs Voters) reasons(without string) string {
	var list []string
	for _, v := range vs {
		if problem := vs.problem(v.Name); problem != "" && v.Name != without {
			list = append(list, v.Name+" "+problem)
		}
	}
	usable := vs.usable(without)
	for i, a := range usable {
		for _, b := range usable[i+1:] {
			if why := vs.cut(a, b); why != "" {
				list = append(list, why)
			}
		}
	}
	return cmp.Or(strings.Join(list, ", and "), "the cluster has fewer than three voters")
}

// usable returns the names of the voters without a problem, other than one.
func (vs Voters) usable(without string) (names []string) {
	for _, v := range vs {
		if v.Name != without && vs.problem(v.Name) == "" {
			names = append(names, v.Name)
		}
	}
	return names
}

// problem returns why writes cannot rely on a voter, whichever other voters it reaches.
func (vs Voters) problem(name string) string {
	return vs.CanLead(name).Why(Broken | Unwell | LowDisk | CatchingUp)
}

// cut says which of two voters cannot connect to the other, or is empty. One closed direction is
// enough to prevent an election.
func (vs Voters) cut(a, b string) string {
	switch there, back := slices.Contains(vs.named(a).Unreached, b), slices.Contains(vs.named(b).Unreached, a); {
	case there && back:
		return a + " and " + b + " cannot reach each other"
	case there:
		return a + " cannot reach " + b
	case back:
		return b + " cannot reach " + a
	}
	return ""
}

func (vs Voters) has(name string) bool { return name != "" && vs.named(name).Name == name }

// named returns the zero value if there is no such voter.
func (vs Voters) named(name string) Voter {
	for _, v := range vs {
		if v.Name == name {
			return v
		}
	}
	return Voter{}
}
