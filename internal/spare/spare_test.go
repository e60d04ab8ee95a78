package spare

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// cluster returns the voters a, b, c and so on, of which a leads. Each letter is one voter's state.
// Each cut, such as "bc", means that the first voter cannot connect to the second.
func cluster(states string, cuts ...string) Voters {
	members := []*ballastv1.Member{{Id: "z/1", Name: "z", Role: ballastv1.Role_ROLE_NON_VOTER}}
	var statuses []*ballastv1.StatusResponse
	for i, state := range states {
		name := string(rune('a' + i))
		s := &ballastv1.StatusResponse{Id: name + "/1", Leader: "a", Phase: ballastv1.Phase_PHASE_SERVING}
		members = append(members, &ballastv1.Member{Id: s.Id, Name: name, Role: ballastv1.Role_ROLE_VOTER})
		statuses = append(statuses, s)
		switch state {
		case 'D': // down
			statuses[i] = nil
		case 'I': // another incarnation answers
			s.Id = name + "/2"
		case 'L': // low disk
			s.Disk = &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_LOW}
		case 'W': // refuses writes
			s.WriteProblem = "no room"
		case 'N':
			s.Leader, s.Phase = "", ballastv1.Phase_PHASE_NO_LEADER
		case 'C', 'b': // catches up, or is briefly behind
			lag := map[rune]time.Duration{'C': time.Minute, 'b': time.Millisecond}[state]
			s.Phase, s.Lag = ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG, &ballastv1.Lag{Time: durationpb.New(lag)}
		case 'S', 's': // serves, but lacks much of the log, or one entry after a pause
			s.Lag = &ballastv1.Lag{Time: durationpb.New(3 * time.Second), Bytes: map[rune]uint64{'S': 1 << 20, 's': 100}[state]}
		case 'H': // copies the history
			s.Journal = &ballastv1.JournalStatus{Missing: []*ballastv1.EntryRange{{First: 1, Last: 50}}}
		case 'K': // has a low disk, and catches up
			s.Disk, s.Phase = &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_LOW}, ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG
		case 'R':
			statuses[0].Conditions = append(statuses[0].Conditions, &ballastv1.Condition{Name: conditions.NotReplicating.Name, Member: name})
		case 'U':
			statuses[0].Unwell = append(statuses[0].Unwell, &ballastv1.UnwellMember{Name: name, Cause: "disk"})
		}
	}
	for _, cut := range cuts {
		s := statuses[cut[0]-'a']
		s.Conditions = append(s.Conditions, &ballastv1.Condition{Name: conditions.Unreachable.Name, Member: cut[1:]})
	}
	return Of(members, statuses)
}

func allowed(vs Voters, may func(string) error) (names string) {
	for _, v := range vs {
		if may(v.Name) == nil {
			names += v.Name
		}
	}
	return names
}

func TestWhoMayGo(t *testing.T) {
	for _, c := range []struct {
		states, cuts          string
		stop, restart, remove string
		reason                string
	}{
		{"...", "", "abc", "abc", "abc", ""},
		{"..b", "", "abc", "abc", "abc", ""},
		{"..D", "", "c", "c", "c", "without a or b, because c does not answer"},
		{"..I", "", "c", "c", "c", "c does not answer"},
		{"..L", "", "c", "c", "c", "c is low on disk space"},
		{"..C", "", "c", "c", "c", "c is catching up"},
		{"..R", "", "c", "c", "c", "c does not keep up"},
		{"..S", "", "c", "c", "c", "c is catching up"},
		{"..s", "", "abc", "abc", "abc", ""},
		{"..H", "", "abc", "abc", "abc", ""},
		{".HH", "", "bc", "bc", "abc", "without a, because a has history that the other voters are still copying"},
		{"..U", "", "c", "c", "c", "c is unwell"},
		{"...", "bc cb", "bc", "bc", "bc", "without a, because b and c cannot reach each other"},
		{"...", "cb", "bc", "bc", "bc", "c cannot reach b"},
		{".CD", "", "", "", "", "b is catching up, and c does not answer"}, // writes depend on b
		{"WLL", "", "", "bc", "bc", "b is low on disk space, and c is low"},
		{"WLD", "", "", "bc", "c", "b is low"}, // replacing c is the cure
		{"WKD", "", "", "bc", "", "b is catching up"},
		{".UD", "", "", "", "c", "b is unwell"},
		{".UL", "", "", "", "", "b is unwell"},
		{"NND", "", "", "abc", "", "a has no leader"},
		{".", "", "", "", "", "fewer than three voters"},
		{"..", "", "", "", "ab", "fewer than three voters"},
		{"...D", "", "d", "d", "abcd", "d does not answer"},
		{"....L", "", "abcde", "abcde", "abcde", ""},
		{"...DL", "", "de", "de", "de", "without a or b or c"},
		{".....", "bc cb", "abcde", "abcde", "abcde", ""},
		// Without a, b reaches a majority. But c or d may have the longest log.
		{"....D", "cd", "cde", "cde", "cde", "without a or b, because e does not answer, and c cannot reach d"},
	} {
		vs := cluster(c.states, strings.Fields(c.cuts)...)
		got := [3]string{allowed(vs, vs.MayStop), allowed(vs, vs.MayRestart), allowed(vs, vs.MayRemove)}
		if want := [3]string{c.stop, c.restart, c.remove}; got != want {
			t.Errorf("%s %s: %q may stop, restart and be removed; want %q", c.states, c.cuts, got, want)
		}
		if err := vs.Spare(); (err == nil) != (c.reason == "") || !strings.Contains(fmt.Sprint(err), c.reason) {
			t.Errorf("%s %s: %v; want %q", c.states, c.cuts, err, c.reason)
		}
		if vs.MayStop("z") != nil || vs.MayRemove("z") != nil || vs.Well("z") != nil {
			t.Errorf("%s %s: the non-voter must stay", c.states, c.cuts)
		}
	}
}

func TestWell(t *testing.T) {
	vs := cluster("...LD", "bc", "ae")
	if got := allowed(vs, vs.Well); got != "a" {
		t.Errorf("%q are well, want only a", got)
	}
}
