package redismove

import (
	"errors"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newWriter returns a mover that has only Redis, in which a and b have 100 each.
func newWriter(t *testing.T) (*mover, *redistest.Server) {
	t.Helper()
	server := redistest.Start(t)
	server.Do(t, "MSET b:a 100 b:b 100")
	rules, err := keys.Parse("b:{account}")
	must(t, err)
	address, err := redisbook.ParseServer("redis://"+server.Address, "", "", time.Minute)
	must(t, err)
	o := Options{
		Book: &redisbook.Book{Server: address, Rules: rules, Unit: redisbook.Minor, Scale: 2}, Ledger: "usd", IDs: &redisids.Rules{},
		Dir: t.TempDir(), Note: t.Logf,
	}
	s, err := knownServers(o)
	must(t, err)
	t.Cleanup(s.close)
	s.survey(t.Context(), s.all)
	must(t, s.choosePrimary(""))
	c, err := client.New([]string{server.Address}) // only for its clock
	must(t, err)
	m := &mover{Options: o, client: c, board: newBoard(o), servers: s, phase: Settling}
	t.Cleanup(func() {
		m.disconnect()
		must(t, c.Close())
	})
	return m, server
}

func (m *mover) wantBalance(t *testing.T, account string, want int64) {
	t.Helper()
	balances, err := m.lookUp(t.Context(), []string{account})
	if got := balances[account].Units; err != nil || got != want {
		t.Errorf("%s has %d, want %d: %v", account, got, want, err)
	}
}

// A program replaces the receiver's key after the mover has read it.
func TestATransferIsBookedAsAWholeOrStaysListed(t *testing.T) {
	for _, replace := range []string{"LPUSH b:b x", "SET b:b closed"} {
		for _, listing := range []string{`{"entry":7}`, ""} { // as the mover books, and as an operator does
			m, server := newWriter(t)
			balances, err := m.lookUp(t.Context(), []string{"a", "b"})
			must(t, err)
			server.Do(t, "DEL b:b", replace)
			if listing == "" {
				server.Do(t, "HSET ballast-move:usd:unbooked 7 {}")
			}
			s := m.scriptWithList()
			s.Bookings = []booking{{Changes: []change{s.add(balances["a"], -30), s.add(balances["b"], 30)}, Entry: "7", Listing: listing}}
			if _, err := m.commit(t.Context(), s, m.state); err != nil {
				t.Error(err)
			}
			m.wantBalance(t, "a", 100)
			if list, err := m.readUnbooked(t.Context()); err != nil || len(list) != 1 {
				t.Errorf("after %s, the list is %v: %v", replace, list, err)
			}
		}
	}
}

func TestAMoverWritesNothingOnceTheStateHasChanged(t *testing.T) {
	m, server := newWriter(t)
	server.Do(t, "HSET ballast-move:usd:state entry 7")
	debit := &ballastv1.Entry{Sequence: 7, DebitAccount: "a", CreditAccount: "b", Amount: 30}
	if err := m.mirror(t.Context(), []*ballastv1.Entry{debit}, moveState{Entry: 7}); !errors.Is(err, errStateChanged) {
		t.Errorf("got %v, want %v", err, errStateChanged)
	}
	m.wantBalance(t, "a", 100)
}

func TestAChangeThatRedisCannotTakeIsAFlawAtOnce(t *testing.T) {
	m, server := newWriter(t)
	server.Do(t, "SET b:a closed")
	debit := &ballastv1.Entry{Sequence: 7, DebitAccount: "a", CreditAccount: "b", Amount: 30}
	must(t, m.mirror(t.Context(), []*ballastv1.Entry{debit}, moveState{Entry: 7}))
	if m.state.Flaw == "" {
		t.Error("Redis lacks the debit, but counts as a true copy")
	}
}

func TestSettlingListsEntriesThatHaveExpired(t *testing.T) {
	m, _ := newWriter(t)
	m.Accept = []string{riskHistory}
	must(t, m.setState(t.Context(), moveState{Serving: servedByRedis, Left: true, Entry: 7}))
	err := m.skipExpired(t.Context(), errors.Join(client.ErrExpired, &client.StatusError{OldestSequence: 20}))
	if !errors.Is(err, client.ErrExpired) || m.state.Entry != 19 {
		t.Fatalf("the position is %d", m.state.Entry)
	}
	list, err := m.readUnbooked(t.Context())
	if err != nil || len(list) != 1 || list[0].Entry != 8 {
		t.Fatalf("the list is %v: %v", list, err)
	}
	if err := m.bookListed(t.Context(), list); !errors.As(err, new(refusalError)) {
		t.Errorf("booking the gap: %v", err)
	}
}

// Two movers have read the list, or a script whose answer was lost has run after all.
func TestAListedEntryIsBookedOnce(t *testing.T) {
	m, server := newWriter(t)
	server.Do(t, "HSET ballast-move:usd:unbooked 7 {}")
	for range 2 {
		must(t, m.bookListed(t.Context(), []Unbooked{{Entry: 7, Changes: []Change{{Account: "a", Units: -30}}}}))
	}
	m.wantBalance(t, "a", 70)
}

func TestAMissingIDProvesNothingIfRedisEvictsKeys(t *testing.T) {
	m, server := newWriter(t)
	var err error
	m.IDs, err = redisids.NewRules(t.Context(), nil, nil, []string{"paid:*"}, m.Book)
	must(t, err)
	m.feed = &feed{}
	payment := &ballastv1.Entry{Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: "paid:1"}
	if reason := m.whyNotBook(payment); reason != "" {
		t.Fatalf("before any eviction, the payment is listed as %s", reason)
	}
	server.Do(t, "CONFIG SET maxmemory-policy allkeys-random", "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0")
	m.servers.survey(t.Context(), m.servers.all)
	if reason := m.whyNotBook(payment); reason != reasonExpired {
		t.Errorf("after an eviction, the reason is %q", reason)
	}
}
