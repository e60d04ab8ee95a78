package redismove

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/carried"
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
	m := &mover{Options: o, client: c, board: newBoard(o), servers: s, phase: Settling, carrier: &redisids.Carrier{Rules: o.IDs}}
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

// Redis refuses a change that the script has not foreseen, as Redis 6 does for lack of a right.
func TestATransferThatFailsHalfwayIsUndoneAndListed(t *testing.T) {
	for _, sender := range []int64{100, 90} { // as the mover has read it, and changed since
		m, server := newWriter(t)
		balances, err := m.lookUp(t.Context(), []string{"a", "b"})
		must(t, err)
		server.Do(t, fmt.Sprint("MSET b:b 1e5000 b:a ", sender))
		s := m.scriptWithList()
		s.Bookings = []booking{{Changes: []change{s.add(balances["a"], -30), s.add(balances["b"], 30)}, Entry: "7", Listing: `{"entry":7}`}}
		if _, err := m.commit(t.Context(), s, m.state); err == nil {
			t.Error("the failure is not reported")
		}
		m.wantBalance(t, "a", sender)
		if list, err := m.readUnbooked(t.Context()); err != nil || len(list) != 1 {
			t.Errorf("the list is %v: %v", list, err)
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
	m.feed = &feed{}
	must(t, m.noteFlaw(t.Context())) // at the end of a pass that began before the debit
	if m.state.Flaw == "" {
		t.Error("the flaw is forgotten before the account is compared")
	}
}

func TestSettlingListsEntriesThatHaveExpired(t *testing.T) {
	m, _ := newWriter(t)
	m.Accept = []string{riskGap}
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

func TestAMissingIDProvesNothingIfRedisMayHaveEvictedIt(t *testing.T) {
	const (
		allKeys, volatile = "CONFIG SET maxmemory-policy allkeys-random", "CONFIG SET maxmemory-policy volatile-random"
		full, roomy       = "CONFIG SET maxmemory 1", "CONFIG SET maxmemory 1gb"
		afterTheStart     = -time.Minute
	)
	for name, c := range map[string]struct {
		commands []string
		age      time.Duration
		want     string
	}{
		"no limit":            {[]string{allKeys}, time.Hour, ""},
		"no eviction allowed": {[]string{roomy}, time.Hour, ""},
		"no eviction so far":  {[]string{allKeys, roomy}, afterTheStart, ""},
		"only sessions":       {[]string{"SET session:1 x EX 600", volatile, full, roomy}, time.Hour, ""},
		"an eviction":         {[]string{allKeys, full, roomy}, afterTheStart, reasonExpired},
		"a limit lifted":      {[]string{allKeys, full, "CONFIG SET maxmemory 0"}, afterTheStart, reasonExpired},
		"a restart":           {[]string{allKeys, roomy}, time.Hour, reasonExpired},
		"a reset":             {[]string{allKeys, full, roomy, "CONFIG RESETSTAT"}, afterTheStart, reasonExpired},
		"a failover":          {[]string{allKeys, roomy, "REPLICAOF SELF", "REPLICAOF NO ONE"}, afterTheStart, reasonExpired},
	} {
		t.Run(name, func(t *testing.T) {
			m, server := newWriter(t)
			var err error
			m.IDs, err = redisids.NewRules(t.Context(), nil, nil, []string{"paid:*"}, m.Book)
			must(t, err)
			m.feed = &feed{}
			for _, command := range c.commands {
				server.Do(t, strings.Replace(command, "SELF", strings.Replace(server.Address, ":", " ", 1), 1))
			}
			m.servers.survey(t.Context(), m.servers.all)
			payment := &ballastv1.Entry{
				Kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, OperationId: "paid:1", LogTime: time.Now().Add(-c.age).UnixNano(),
			}
			if reason := m.whyNotBook(payment); reason != c.want {
				t.Errorf("the reason is %q, want %q", reason, c.want)
			}
		})
	}
}

func TestAcceptingHistorySkipsNoEntryThatRedisLacks(t *testing.T) {
	m, _ := newWriter(t)
	m.Accept = []string{riskHistory}
	err := m.skipExpired(t.Context(), errors.Join(client.ErrExpired, &client.StatusError{OldestSequence: 20}))
	if !errors.As(err, new(fatalError)) || m.state.Entry != 0 {
		t.Errorf("the position is %d: %v", m.state.Entry, err)
	}
}

func TestGoingBackAfterTheFinishPromisesNoSettling(t *testing.T) {
	m, _ := newWriter(t)
	flaw := "the move is finished, and Redis has not been kept current since"
	must(t, m.setState(t.Context(), moveState{Serving: servedByBallast, Entry: 7, Flaw: flaw}))
	for range 2 {
		answer, err := Leave(t.Context(), m.Options, Request{Accept: []string{riskCopy}})
		must(t, err)
		if warning := answer.Cautions[0]; !strings.Contains(warning, "no mover will settle") {
			t.Error(warning)
		}
	}
}

func TestTheChecklistSaysToRemoveTheShadow(t *testing.T) {
	m, server := newWriter(t)
	m.feed = &feed{}
	obstacles := func() string {
		t.Helper()
		m.servers.survey(t.Context(), m.servers.all)
		m.Book.Unit = redisbook.Named // so that no member is asked
		l := &checklist{rechargeStopped: true}
		must(t, m.checkSetup(t.Context(), l))
		return strings.Join(l.details(Blocks), "\n")
	}
	server.Do(t, "XADD ballast-shadow * a 1")
	if got := obstacles(); !strings.Contains(got, "UNLINK ballast-shadow") || strings.Contains(got, riskOtherKeys) {
		t.Errorf("with the shadow: %s", got)
	}
	server.Do(t, "UNLINK ballast-shadow")
	if got := obstacles(); got != "" {
		t.Errorf("without the shadow: %s", got)
	}
}

func TestStatusSaysThatBallastIsSilent(t *testing.T) {
	m, _ := newWriter(t)
	var err error
	m.feed, err = openFeed(m.Options, nil)
	must(t, err)
	show := &request{Step: Show}
	if trouble := m.show(show).Trouble; trouble != "" {
		t.Errorf("at the start: %s", trouble)
	}
	m.feed.heard = time.Now().Add(-4 * time.Second)
	if trouble := m.show(show).Trouble; !strings.HasPrefix(trouble, WaitsForBallast) {
		t.Errorf("after 4 s of silence: %q", trouble)
	}
}

func TestAChecklistDropsTheWarningsThatItDoesNotFind(t *testing.T) {
	b := newBoard(Options{Note: t.Logf})
	b.setWarnings([]string{"gone", "accepted. Its advice"})
	b.keepWarnings([]Check{{Result: Accepted, Detail: "accepted"}})
	if warnings := b.status().Warnings; len(warnings) != 1 || warnings[0] == "gone" {
		t.Error(warnings)
	}
}

// A restored cluster gives the number of a listed entry to another one.
func TestAListedEntrySurvivesAnotherWithItsNumber(t *testing.T) {
	m, _ := newWriter(t)
	for _, units := range []int64{-30, -5, -5} { // the last one is a repeat
		listing := fmt.Sprintf(`{"entry":7,"reason":"automatic","changes":[{"account":"a","units":"%d"}]}`, units)
		s := m.scriptWithList()
		s.Bookings = []booking{{IfNew: doList, Entry: "7", Listing: listing}}
		_, err := m.commit(t.Context(), s, m.state)
		must(t, err)
	}
	list, err := m.readUnbooked(t.Context())
	must(t, err)
	must(t, m.bookListed(t.Context(), list))
	m.wantBalance(t, "a", 65)
	if left, err := m.readUnbooked(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("the list is %v: %v", left, err)
	}
}

// Ballast fails just after the fence. The same state on a promoted replica proves nothing.
func TestGoingBackBeforeTheSwitchNeedsNoFlag(t *testing.T) {
	for _, promoted := range []bool{false, true} {
		m, server := newWriter(t)
		must(t, inOrder(t.Context(), m.announceFence, m.fenceAll))
		if promoted {
			server.Do(t, "REPLICAOF "+strings.Replace(server.Address, ":", " ", 1), "REPLICAOF NO ONE")
		}
		answer, err := Leave(t.Context(), m.Options, Request{})
		if (err != nil) != promoted || err == nil && (answer.Phase != Following || answer.Fenced) {
			t.Errorf("promoted: %t; %+v: %v", promoted, answer, err)
		}
	}
}

// The entry was listed by a mover that had no rules for ids.
func TestBookingSkipsAnEntryWhoseIDRedisHas(t *testing.T) {
	m, server := newWriter(t)
	var err error
	m.IDs, err = redisids.NewRules(t.Context(), nil, nil, []string{"paid:*"}, m.Book)
	must(t, err)
	server.Do(t, "HSET ballast-move:usd:unbooked 7 {}", "SET paid:7 1")
	listed := Unbooked{Entry: 7, ID: "paid:7", Reason: reasonNoID, Changes: []Change{{Account: "a", Units: 30}}}
	must(t, m.bookListed(t.Context(), []Unbooked{listed}))
	m.wantBalance(t, "a", 100)
}

// The command line of release 0.14.0 records the way back, but leaves the turn as it is.
func TestGoingBackAgainGivesRedisTheTurn(t *testing.T) {
	for _, before := range []carried.Turn{0, 101} {
		m, _ := newWriter(t)
		must(t, m.setState(t.Context(), moveState{Serving: servedByRedis, Left: true, Entry: 7, Turn: before}))
		_, err := Leave(t.Context(), m.Options, Request{})
		must(t, err)
		state, err := readState(t.Context(), m.conn, m.servers.markerKey)
		if err != nil || state.Turn <= before || state.Turn.IsBallast() {
			t.Errorf("the turn was %d, and is %d: %v", before, state.Turn, err)
		}
	}
}
