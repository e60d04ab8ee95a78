package redis_test

import (
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestDebitsDrawGrants(t *testing.T) {
	s := open(t, map[string]string{"redis_plain_writes": "all"})
	c := s.connect()
	grant, _, err := s.client.CreateGrant(t.Context(), "alice", 500, client.GrantTerms{})
	must(t, err)
	c.want("600", "INCRBY balance:alice 100")
	c.want("400", "DECRBY balance:alice 200")
	g, err := s.client.GetGrant(t.Context(), grant)
	if must(t, err); g.GetLeft() != 300 {
		t.Errorf("the grant has %d left, want 300", g.GetLeft())
	}
}

func TestAKeyWithAParent(t *testing.T) {
	s := open(t, map[string]string{"redis_plain_writes": "all"})
	c := s.connect()
	_, err := s.client.CreateChildAccount(t.Context(), "key", "alice")
	must(t, err)
	_, err = s.client.SetCaps(t.Context(), "key", client.Caps{Calendar: []client.CalendarCap{{Period: client.Year, Limit: 100}}})
	must(t, err)
	c.want("1000", "INCRBY balance:alice 1000")
	c.want("30", "DECRBY balance:key 70")
	c.want("930", "INCRBY balance:alice 0")
	c.want(`-VELOCITY_EXCEEDED account "key": asked 31, the caps allow 30 (minor units): the cap of 100/year has room again at `,
		"DECRBY balance:key 31")
	c.want(`-HAS_PARENT account "key" has a parent, and so no money of its own. Nothing moved. Use its root.`, "INCRBY balance:key 1")
}

func TestDebtRefusesDebits(t *testing.T) {
	s := open(t, map[string]string{"redis_plain_writes": "all"})
	c := s.connect()
	_, err := s.client.SetLimits(t.Context(), "alice", client.Limits{}, client.WithDebtLimit(100))
	must(t, err)
	_, err = s.client.Debit(t.Context(), "alice", 40, client.WithOverrun())
	must(t, err)
	c.want(`-INSUFFICIENT account "alice": asked 1, available -40`, "DECRBY balance:alice 1")
	c.want("10", "INCRBY balance:alice 50")
	c.want("9", "DECRBY balance:alice 1")
}

// A debit of a key changes the balance of its root, but its result does not say to what.
func TestReadsInATransactionWithAKeyAndItsRoot(t *testing.T) {
	s := open(t, map[string]string{"redis_plain_writes": "all"})
	c := s.connect()
	_, err := s.client.CreateChildAccount(t.Context(), "key", "alice")
	must(t, err)
	c.want("1000", "INCRBY balance:alice 1000")
	do := func(want string, commands ...string) {
		t.Helper()
		c.want("OK", "MULTI")
		for _, command := range commands {
			c.want("QUEUED", command)
		}
		c.want(want, "EXEC")
	}
	do("-EXECABORT The balance of alice cannot", "DECRBY balance:alice 1", "DECRBY balance:key 10", "GET balance:alice")
	do("-EXECABORT The balance of key cannot", "GET balance:key", "DECRBY balance:alice 1", "DECRBY balance:key 10")
	do("[1000 990 990]", "GET balance:key", "DECRBY balance:key 10", "GET balance:key")
	do("[989 979]", "DECRBY balance:alice 1", "DECRBY balance:key 10")
}

// A key's balance is its root's money, so a sibling's debit changes a watched key.
func TestWatchOfAKeyWithAParent(t *testing.T) {
	s := open(t, map[string]string{"redis_plain_writes": "all"})
	c, other := s.connect(), s.connect()
	for _, id := range []string{"k1", "k2"} {
		_, err := s.client.CreateChildAccount(t.Context(), id, "alice")
		must(t, err)
	}
	c.want("700", "INCRBY balance:alice 700")
	do := func(want string, commands ...string) {
		t.Helper()
		c.want("OK", "MULTI")
		for _, command := range commands {
			c.want("QUEUED", command)
		}
		c.want(want, "EXEC")
	}
	c.want("OK", "WATCH balance:k1")
	other.want("200", "DECRBY balance:k2 500")
	do("nil", "DECRBY balance:k1 100")

	c.want("OK", "WATCH balance:k1")
	other.want("300", "INCRBY balance:alice 100")
	do("nil", "GET balance:k1")

	c.want("OK", "WATCH balance:k1 balance:k2")
	do("[200 100]", "DECRBY balance:k1 100", "DECRBY balance:k2 100")
}
