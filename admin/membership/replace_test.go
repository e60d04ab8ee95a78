package membership

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func (c *fakeCluster) replace(t *testing.T, old, node string) error {
	t.Helper()
	_, err := Replace(withTimeout(t, 5*time.Second), c, old, node, false, Silent)
	return err
}

// replacements are the ways in which one member can take the place of another, and what is done for
// each.
func replacements() map[string]replaceRow {
	return map[string]replaceRow{
		"another host":            {place("node-4/y", "4", 0), "node-2", "add node-4/y, remove node-2"},
		"the leader":              {place("node-4/y", "4", 0), "node-1", "add node-4/y, transfer, remove node-1"},
		"its name, another host":  {place("node-2/y", "4", 0), "node-2", "remove node-2, add node-2/y"},
		"its name and addresses":  {place("node-2/y", "2", 0), "node-2", "remove node-2, add node-2/y"},
		"another name, its place": {place("node-4/y", "2", 0), "node-2", "remove node-2, add node-4/y"},
	}
}

type replaceRow struct {
	waiting *ballastv1.Member
	old     string
	want    string
}

// A new member comes before the old one goes, where they can be listed together; else after it. The
// leader hands over before it goes.
func TestReplace(t *testing.T) {
	for name, row := range replacements() {
		t.Run(name, func(t *testing.T) {
			c := newCluster(row.waiting)
			// The same again does nothing that was done, but to add what is there.
			for range 2 {
				if err := c.replace(t, row.old, row.waiting.GetOperatorAddress()); err != nil {
					t.Fatal(err)
				}
			}
			want := row.want + ", add " + row.waiting.GetId()
			if got := strings.Join(c.done, ", "); got != want {
				t.Errorf("did %s, want %s", got, want)
			}
		})
	}
}

// Interrupted at any call, before it is done or before its answer is there, the same command
// repeated ends it: the new member is in, the old one out, and nobody else was touched.
func TestReplaceGoesOn(t *testing.T) {
	for name, row := range replacements() {
		for _, after := range []bool{false, true} {
			for at := 1; ; at++ {
				c := newCluster(row.waiting)
				ctx, cancel := context.WithCancel(t.Context())
				c.interrupt = func(call int, done bool) {
					if call == at && done == after {
						cancel()
					}
				}
				_, err := Replace(ctx, c, row.old, row.waiting.GetOperatorAddress(), false, Silent)
				cancel()
				calls := c.calls
				if err := c.replace(t, row.old, row.waiting.GetOperatorAddress()); err != nil {
					t.Fatalf("%s, interrupted at call %d (done: %v): repeated: %v; did %v", name, at, after, err, c.done)
				}
				if ids := c.ids(); len(ids) != 3 || !slices.Contains(ids, row.waiting.GetId()) || slices.Contains(ids, row.old+"/x") {
					t.Fatalf("%s, interrupted at call %d (done: %v): the members are %v", name, at, after, ids)
				}
				if at > calls {
					if err != nil {
						t.Fatalf("%s, not interrupted: %v", name, err)
					}
					break
				}
			}
		}
	}
}

func (c *fakeCluster) ids() (all []string) {
	for _, m := range c.members {
		all = append(all, m.GetId())
	}
	return all
}

// The address of a member that did not come to take that place takes nobody's, and nobody is
// removed for it: it is a wrong address.
func TestReplaceByAMember(t *testing.T) {
	c := newCluster(place("node-4/y", "4", 0))
	if err := c.replace(t, "node-2", "o:3"); err == nil || !strings.Contains(err.Error(), "node-3 at o:3 is a member already") ||
		len(c.done) > 0 || len(c.members) != 3 {
		t.Errorf("got %v, did %v", err, c.done)
	}
	c.members[2].Role, c.members[2].StayNonVoter = ballastv1.Role_ROLE_NON_VOTER, true
	if err := c.replace(t, "node-2", "o:3"); err == nil || len(c.done) > 0 {
		t.Errorf("by a non-voter that stays one: %v, did %v", err, c.done)
	}
	c = newCluster(place("node-4/y", "4", 0))
	if _, err := Add(withTimeout(t, 5*time.Second), c, "o:4", false, Silent); err != nil {
		t.Fatal(err)
	}
	if err := c.replace(t, "node-2", "o:4"); err == nil || !strings.Contains(err.Error(), "ballast members remove node-2") ||
		len(c.members) != 4 {
		t.Errorf("by one that was added beside it: %v, did %v", err, c.done)
	}
}

// One in the place of a non-voter that was to stay one stays one.
func TestReplaceKeepsTheRole(t *testing.T) {
	c := newCluster(place("node-4/y", "4", 0))
	c.members[1].Role, c.members[1].StayNonVoter = ballastv1.Role_ROLE_NON_VOTER, true
	if err := c.replace(t, "node-2", "o:4"); err != nil {
		t.Fatal(err)
	}
	if m := c.members[len(c.members)-1]; m.GetId() != "node-4/y" || m.GetRole() != ballastv1.Role_ROLE_NON_VOTER {
		t.Errorf("it is %v", m)
	}
}

// Nobody's place cannot be taken, and nothing is done about it.
func TestReplaceNobody(t *testing.T) {
	c := newCluster(place("node-4/y", "4", 0))
	if err := c.replace(t, "nobody", "o:4"); err == nil || !strings.Contains(err.Error(), `no member "nobody"`) || len(c.done) > 0 {
		t.Errorf("got %v, did %v", err, c.done)
	}
}

// While a new disk under the old name keeps the member from answering, the wait says so, and not
// only its end.
func TestReplaceSaysWhyNobodyAnswers(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	told := ""
	_, err := Replace(ctx, newCluster(place("node-4/y", "4", 0)), "node-2", "10.0.0.9:7421", false, func(text string) {
		if strings.HasPrefix(text, waitingFor) {
			told = text
			cancel()
		}
	})
	if want := "run ballast members remove node-2, start it again, and run ballast members add 10.0.0.9:7421"; err == nil ||
		!strings.Contains(told, want) {
		t.Errorf("%v; while it waited: %q", err, told)
	}
}
