package redis_test

import (
	"maps"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/leftover"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, leftover.OfRaft()) }

// site is one real member that answers Redis clients, with ledger usd and account alice in it.
type site struct {
	t       testing.TB
	address string // for Redis clients
	client  *client.Client
	// endpoint is its client address.
	endpoint string
}

func open(t testing.TB, settings map[string]string) *site {
	t.Helper()
	host := testmember.Host()
	flags := map[string]string{
		"redis_address": testaddr.Of(host, 7441), "redis_ledger": "usd",
		"redis_keys": "balance:{account}, user:{account} quota, cash:{account} as decimals",
	}
	maps.Copy(flags, settings)
	s := &site{t: t, address: testaddr.Of(host, 7441), endpoint: testaddr.Of(host, 7401), client: testmember.Start(t, host, flags)}
	_, err := s.client.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	_, err = s.client.CreateAccount(t.Context(), "alice", "usd", client.Limits{})
	must(t, err)
	return s
}

var must = testcheck.Must

func (s *site) connect() *talk {
	s.t.Helper()
	conn, err := resptest.Dial(s.t.Context(), s.address)
	must(s.t, err)
	s.t.Cleanup(func() { conn.Close() })
	return &talk{s.t, s, conn}
}

// talk is a connection to a member.
type talk struct {
	t    testing.TB
	site *site
	conn *resptest.Conn
}

// want sends a command, whose words have spaces between them, and expects an answer that begins so.
func (c *talk) want(answer, command string) {
	c.t.Helper()
	got, err := c.conn.Do(strings.Fields(command)...)
	must(c.t, err)
	if got != answer && (!strings.HasPrefix(answer, "-") || !strings.HasPrefix(got, answer)) {
		c.t.Errorf("%s: got %s, want %s", command, got, answer)
	}
}
