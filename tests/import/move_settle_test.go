package importtest

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redismove"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// newSwitchedMove returns a move after its switch. Redis has the charge "first" of 1.00.
func newSwitchedMove(t *testing.T) *innerMove {
	t.Helper()
	m := newInnerMove(t)
	m.primary.Do(t, "SADD charged old")
	m.run("charged")
	m.takes(redismove.Switch, "")
	m.charge("first", 100)
	m.takes(redismove.Wait, "")
	return m
}

func (m *innerMove) charge(id string, amount int64) {
	m.t.Helper()
	_, err := m.client.Debit(m.t.Context(), "alice", amount, client.ID(id))
	m.check(err)
}

func (m *innerMove) leave() {
	m.t.Helper()
	server, err := redisbook.ParseServer("redis://"+m.primary.Address, "", "", patience)
	m.check(err)
	options := redismove.Options{Book: &redisbook.Book{Server: server}, Ledger: "usd", Dir: m.dir}
	_, err = redismove.Leave(m.t.Context(), options, redismove.Request{})
	m.check(err)
}

// A caller repeats a listed operation after the operator has looked, and before the operator books.
func TestSettlingBooksNoListedEntryThatWasRepeatedMeanwhile(t *testing.T) {
	t.Parallel()
	m := newSwitchedMove(t)
	m.stop()
	m.charge("repeated", 10)
	m.charge("job/part1", 20)
	m.charge("job/part2", 40)
	m.leave()
	m.primary.Do(t, "SADD charged repeated", "DECRBY credit:alice 10")
	m.run("charged")
	if listed := m.takes(redismove.Wait, "").UnbookedEntries; len(listed) != 2 {
		t.Fatalf("the list is %v", listed)
	}
	m.answers("GET credit:alice", "890")
	m.primary.Do(t, "SADD charged job/part1", "DECRBY credit:alice 20")
	answer, err := redismove.Ask(t.Context(), m.dir, redismove.Request{Step: redismove.Back, Book: []string{redismove.AllEntries}}, patience)
	if err != nil || answer.Error != "" || len(answer.Cautions) != 1 {
		t.Errorf("%+v: %v", answer, err)
	}
	m.answers("GET credit:alice", "830")
}

// Redis's entry is lost in a restore. The restored cluster takes a charge, and settles a top-up
// whose payment Redis may have got before.
func TestSettlingAfterARestore(t *testing.T) {
	t.Parallel()
	m := newSwitchedMove(t)
	m.stop()
	m.leave()
	m.primary.Do(t, "HSET ballast-move:usd:state entry 999999")
	policy := client.TopUpPolicy{Threshold: 895, Amount: 5000, BackOff: time.Hour, KeyLifetime: time.Hour}
	_, err := m.client.SetTopUpPolicy(t.Context(), "alice", policy)
	m.check(err)
	m.charge("later", 10)
	for topUp, err := range m.client.ListTopUps(t.Context(), false) {
		m.check(err)
		_, err = m.client.SettleTopUp(t.Context(), topUp.GetId(), client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED})
		m.check(err)
	}
	m.accept = []string{"restore"}
	m.run("charged")
	if listed := m.takes(redismove.Wait, "").UnbookedEntries; len(listed) != 1 || listed[0].Reason != "copy" {
		t.Errorf("the list is %v, want the top-up", listed)
	}
	m.answers("GET credit:alice", "890")
}

// The test leaves the ledger as a backup from before the way back has it.
func TestRedisGoesOnServingAfterARestore(t *testing.T) {
	t.Parallel()
	m := newSwitchedMove(t)
	m.stop()
	m.leave()
	m.primary.Do(t, "DEL ballast-move:usd:state", "HSET ballast-move:usd:state serving redis since 999999", "DECRBY credit:alice 7")
	m.run("charged")
	if answer := m.takes(redismove.Wait, ""); answer.Phase != redismove.Following {
		t.Error(answer.Status)
	}
	m.answers("DECRBY credit:alice 1", "892")
}

func TestMoveWritesTheIDsThatAnEarlierMoverMissed(t *testing.T) {
	t.Parallel()
	m := newSwitchedMove(t)
	m.run()
	m.charge("missed", 10)
	m.takes(redismove.Back, "without --scripts and --ids")
	m.answers("GET credit:alice", "890")
	m.run("charged")
	m.takes(redismove.Back, "")
	m.answers("SISMEMBER charged missed", "1")
	if m.ask(m.primary, "HGET ballast-move:usd:state since") == "0" {
		t.Error("Redis does not know since when it serves")
	}
}

// Redis refuses the repeat of a debit, and the customer pays before the mover settles. The balance
// can end anywhere, so only an unchanged balance rules that out.
func TestSettlingListsADebitOfABalanceThatWasRefilled(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		inRedis []string
		listed  int
		balance string
	}{
		"to more":   {[]string{"DECRBY credit:alice 800", "INCRBY credit:alice 5000"}, 1, "5100"},
		"to less":   {[]string{"DECRBY credit:alice 800", "INCRBY credit:alice 500"}, 1, "600"},
		"unchanged": {[]string{"INCRBY credit:bob 50"}, 0, "600"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newSwitchedMove(t)
			m.stop()
			m.charge("unheard", 300)
			m.leave()
			m.primary.Do(t, c.inRedis...)
			m.run("charged")
			if listed := m.takes(redismove.Wait, "").UnbookedEntries; len(listed) != c.listed {
				t.Errorf("the list is %v", listed)
			}
			m.answers("GET credit:alice", c.balance)
		})
	}
}

// Redis restarts without the fence, and takes two charges. Then it restarts from the same snapshot
// again, so that the mover's list is their only trace.
func TestAnIDStaysListedWhenRedisLosesIt(t *testing.T) {
	t.Parallel()
	m := newSwitchedMove(t)
	m.stop()
	m.pastFence("SAVE")
	m.primary.Restart(t)
	m.primary.Do(t, "SADD charged stale-1 stale-2", "DECRBY credit:alice 30")
	m.run("charged")
	m.takes(redismove.Finish, "1 account differs")
	m.stop()
	m.primary.Restart(t)
	m.run("charged")
	m.takes(redismove.Finish, "2 ids that Ballast lacks")
	m.charge("stale-1", 10)
	m.takes(redismove.Back, "1 id that Ballast lacks")
	m.takes(redismove.Back, "", "ids")
	if listed := m.takes(redismove.Switch, "").OnlyInRedisIDs; len(listed) > 0 {
		t.Errorf("the operator has given up %v", listed)
	}
	m.takes(redismove.Finish, "")
}
