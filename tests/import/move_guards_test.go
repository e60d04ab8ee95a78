package importtest

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/redistest"
)

func moveWithLeftovers(m *move) {
	m.primary.Do(m.t, "MSET b:lea 2000 b:leo 2000 b:liz 2000")
	m.follow()
	m.says("redis move rehearse", 0)
	m.says("redis move switch", 1, "rehearse --end")
	m.says("hold create lea 5.00 --id tried", 0)
	m.says("allowance set leo 5.00 --every month", 0)
	m.says("grant create liz 5.00", 0)
	m.primary.Do(m.t, "INCRBY b:liz 500") // a payment, which would end with the grant
	m.says("redis move rehearse --end", 0)
	m.says("redis move accept "+m.code(), 0, " 0 differences")
	m.follow()
	m.says("redis move switch", 1, "3 accounts", `"lea" (5.00 in open holds)`, `"leo" (an allowance)`, `"liz" (5.00 in grants)`)

	m.primary.Do(m.t, "SET b:lea 100")
	m.says("redis move status --wait", 5, "insufficient_funds; it has 5.00 in open holds")
	m.says("hold void tried", 0)
	m.says("redis move switch --dry-run", 1, "2 accounts")
	m.says("redis move switch --accept rehearsal", 0, "go:")
	m.says("redis move back --accept terms", 0, "back:")
	m.says("redis move switch", 0, "go:")
}

// Neither copies nor an accepted rehearsal are revenue, and they leave a cap its room.
func moveWithCleanBooks(m *move) {
	m.primary.Do(m.t, "MSET b:bea 2000 b:ben 0")
	m.follow()
	m.says("account cap bea 6.00/month", 0)
	m.primary.Do(m.t, "DECRBY b:bea 700")
	m.says("redis move rehearse", 0)
	for _, change := range []string{
		"debit bea 3.00 --id tried-bea", "refund tried-bea 1.00", "transfer bea ben 1.00", "credit ben 4.00", "debit ben 5.00",
		"hold create bea 2.00 --id held-bea", "hold capture held-bea 1.50",
	} {
		m.says(change, 0)
	}
	m.says("redis move rehearse --end", 0)
	if out := m.says("redis move accept "+m.code(), 0, " 0 differences"); strings.Contains(out, "warning") {
		m.t.Error(out)
	}
	m.hasEarned("books", 0)
	m.says("redis move switch", 0, "go:")
	m.has("bea", 1300)
	m.has("ben", 0)
	m.says("debit bea 6.00", 0)
	m.hasEarned("books", 600)
	m.says("report --revenue --from 2001-01-01 --until 2099-01-01 --ledger books", 0,
		"sold 4.00", "returned 4.00", "opening balances 13.00") // the rehearsed credit, and its reversal
}

func moveWithAnotherUnit(m *move) {
	const asDecimals = "--keys 'b:{account} as decimals'"
	m.primary.Do(m.t, "SET b:una 20")
	m.follow()
	m.startMover(asDecimals)
	m.ends("--accept keys")
	m.has("una", 20)
	m.follow(asDecimals, "--accept keys")
	m.has("una", 2000)
	m.follow(asDecimals)
	m.says("redis move switch --dry-run", 0, `redis_keys = "{account}", so it would not read "b:ACCOUNT"`)
	m.follow("--accept keys")
	m.has("una", 20)
	m.hasEarned("unit", 0)
}

// Many programs take first, and give back if the balance is then below 0.
func moveWithPassingDebts(m *move) {
	m.primary.Do(m.t, "MSET b:dan 100 b:dee 100 b:dot 100")
	m.follow()
	_, err := m.client.SetLimits(m.t.Context(), "dot", client.Limits{}, client.WithDebtLimit(500))
	m.check(err)
	m.primary.Do(m.t, "MSET b:dan -9000 b:dee -9000 b:dot -9000")
	m.agrees()
	m.primary.Do(m.t, "MSET b:dan 100 b:dee -35 b:dot 100")
	m.agrees()
	for id, want := range map[string]int64{"dan": 0, "dee": 0, "dot": 500} {
		a, err := m.client.Account(m.t.Context(), id)
		if err != nil || a.GetDebtLimit() != want || a.GetNoDebtLimit() != (want == 0) {
			m.t.Errorf("%s has the debt limit %d, want %d: %v", id, a.GetDebtLimit(), want, err)
		}
	}
}

// A program's change stays in Redis, and stays visible, while the mover writes to the same keys.
func moveWithForgottenWriter(m *move) {
	m.primary.Do(m.t, "MSET b:walt 2000 b:wes 2000 b:will 2000")
	m.follow("--no-fence")
	m.says("redis move switch", 0, "go:")
	m.primary.Do(m.t, "DEL b:will")
	m.says("redis move status --wait", 5, "its key is gone")
	m.says("redis move accept "+m.code(), 0)
	m.says("debit walt 1.00", 0)
	m.agrees()
	m.answers("MGET b:walt b:will", "[1900 2000]")
	m.primary.Do(m.t, "INCRBY b:walt 500", "INCRBY b:wes 500")
	m.says("redis move back", 1, "walt written 24.00 19.00", "wes written 25.00 20.00")
	m.says(m.leaving("writer"), 1, "2 accounts differ", "--accept copy")
	m.primary.Do(m.t, "CLIENT KILL TYPE pubsub")
	code := m.code()
	m.says("credit walt 5.00", 0)
	m.says("redis move status --wait", 5, "walt written 29.00 24.00 changed by 5.00 in Redis")
	m.says("redis move accept "+code, 0, " 0 differences")
	m.says("redis move back", 0, "back:")
	m.answers("MGET b:walt b:wes b:will", "[2400 2000 2000]")
}

// A program's change must hide neither behind the balance of the switch (uli), nor behind that in
// Ballast (uma), and the mover's own writes (ute) are no difference.
func moveKilledWithWriter(m *move) {
	m.primary.Do(m.t, "MSET b:udo 2000 b:uli 2000 b:uma 2000 b:uri 2000 b:ute 2000")
	m.follow("--no-fence")
	m.says("redis move switch", 0, "go:")
	for _, account := range []string{"udo", "uli", "uri", "ute"} {
		m.says("debit "+account+" 1.00", 0)
	}
	m.says("redis move back --max-stop 1ns", 1, "Ballast serves")
	m.agrees()
	m.killMover()
	m.says("debit uma 1.00", 0)
	m.says("account create unborn --ledger unseen", 0)
	m.says("credit unborn 3.00", 0)
	m.primary.Do(m.t, "INCRBY b:udo 500", "INCRBY b:uli 100", "DECRBY b:uma 100", "DEL b:uri")
	m.startMover("--no-fence")
	m.says("redis move back", 1, "4 accounts differ",
		"udo written 24.00 19.00", "uli written 20.00 19.00", "uma written 18.00 19.00", "uri written")
	m.answers("MGET b:udo b:uli", "[2400 2000]")
	m.says("credit udo 5.00", 0)
	m.says("redis move accept "+m.code(), 0, " 0 differences")
	m.says("debit udo 1.00", 0)
	m.says("redis move back", 0, "back:")
	m.answers("MGET b:udo b:uli b:uma b:uri b:ute b:unborn", "[2300 1900 1900 1900 1900 300]")
}

// Redis restarts without the fence while no mover runs. Then it comes back without the last entry,
// which the mover writes again.
func moveWithRestartedRedis(m *move) {
	m.primary.Do(m.t, "SET b:ria 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.primary.Do(m.t, "SAVE")
	m.primary.Restart(m.t)
	m.primary.Do(m.t, "INCRBY b:rob 300")
	m.startMover()
	m.says("redis move finish", 1, "rob written 3.00")
	m.answers("INCRBY b:rob 1", "NOREPLICAS")
	m.says("redis move accept "+m.code(), 0, " 0 differences")

	m.primary.Do(m.t, "SAVE")
	m.says("debit ria 1.00", 0)
	m.agrees()
	m.primary.Restart(m.t)
	m.agrees()
	m.answers("MGET b:ria b:rob", "[1900 0]")
}

// A replica keeps the mover's key until its new primary has sent its data.
func moveWithReusedReplica(m *move) {
	m.primary.Do(m.t, "SET b:rae 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	other := redistest.Start(m.t, "--repl-diskless-sync-delay", "1000")
	defer other.Kill() // a shutdown would wait for the replica
	m.replicas[0].Do(m.t, "REPLICAOF "+strings.Replace(other.Address, ":", " ", 1))
	m.agrees()
	if got := m.ask(other, "SET session 1"); got != "OK" {
		m.t.Errorf("a Redis that has no part in the move answers %s", got)
	}
}

// promoteEmptyReplica fails over to a replica that has received none of the primary's keys.
func (m *move) promoteEmptyReplica() {
	old := m.primary
	m.primary = m.replicas[0]
	m.awaitMarker(m.primary)
	m.primary.Do(m.t, "CONFIG SET replica-read-only no", "MULTI", "FLUSHALL", "REPLICAOF NO ONE", "EXEC")
	m.replicate(old)
}

func moveWithEmptyReplicaPromoted(m *move) {
	m.primary.Do(m.t, "SET b:lotte 2000")
	m.follow()
	m.promoteEmptyReplica()
	m.ends("has come back empty")
	m.has("lotte", 2000)
}

func moveWithEmptyReplicaPromotedAfterSwitch(m *move) {
	m.primary.Do(m.t, "SET b:fen 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.promoteEmptyReplica()
	m.until("the new primary", func() bool { return strings.Contains(m.log(), "balances of redis://"+m.primary.Address) })
	m.says("redis move status --wait", 5, "fen written")
	m.says("redis move accept "+m.code(), 0)
	m.says("redis move finish", 0, "finished: Ballast serves.")
	m.says(m.unfencing("fenced"), 0)
	m.answers("SET session 1", "OK")
	m.has("fen", 2000)
}

func moveWithStrangerAtAReplicasAddress(m *move) {
	m.primary.Do(m.t, "SET b:stella 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	old := m.primary
	m.primary = m.replicas[0]
	m.check(os.RemoveAll(filepath.Join(m.primary.Dir, "dump.rdb")))
	m.primary.Restart(m.t)
	m.replicate(old)
	for range 3 { // the second survey begins after the change, and has ended when the third begins
		m.primary.Do(m.t, "CONFIG RESETSTAT")
		m.until("a survey", func() bool { return strings.Contains(m.ask(m.primary, "INFO commandstats"), "cmdstat_get:") })
	}
	m.answers("SET session 1", "OK")
}

func moveWithOnlyAnEmptyReplicaLeft(m *move) {
	m.primary.Do(m.t, "SET b:olivia 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.awaitMarker(m.replicas[0])
	m.primary.Kill()
	m.primary = m.replicas[0]
	m.primary.Do(m.t, "CONFIG SET replica-read-only no", "MULTI", "FLUSHALL", "REPLICAOF NO ONE", "EXEC")
	m.until("the advice", func() bool { return strings.Contains(m.log(), "--accept source") })
	m.startMover("--connect redis://"+m.primary.Address, "--accept source")
	m.says("redis move accept "+m.code(), 0)
	m.says("redis move finish", 0, "finished: Ballast serves.")
	<-m.mover.Exited()
	m.says("redis move status --timeout 1s", 1, "the move is finished")
	m.says(m.unfencing("orphaned"), 0)
	m.answers("SET session 1", "OK")
	m.has("olivia", 2000)
}

// Redis comes back with data from just before a payment, so it would take that payment again.
func moveBackToRedisWithoutItsIDs(m *move) {
	const ids, refusal = "--ids 'flora:*'", "Redis has lost data since the switch"
	m.primary.Do(m.t, "SET b:flora 0")
	m.follow(ids)
	m.primary.Do(m.t, "SAVE", "SET flora:1 1", "INCRBY b:flora 2000")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("redis move back --dry-run", 0)
	m.killMover()
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.follow(ids)
	m.killMover()
	m.primary.Restart(m.t)
	m.startMover(ids)
	if out := m.says("redis move status --wait", 5, "need no booking", "nothing is left to book"); strings.Contains(out, "First book") {
		m.t.Errorf("the advice would book a payment twice:\n%s", out)
	}
	m.says("redis move accept "+m.code(), 0)
	m.says("redis move status", 0, "Going back may need --accept ids")
	m.says("redis move back", 1, refusal, "--accept ids")

	m.says("redis move back --accept ids --max-stop 1ns", 1, "Ballast serves") // it has renewed the marker
	m.follow(ids, "--accept source")
	m.says("redis move back", 1, refusal)
	m.says("redis move back --accept ids", 0, "back:")
	m.answers("GET b:flora", "2000")

	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
	m.says("redis move back", 0, "back:")
}

func moveBackWithOpenTopUp(m *move) {
	m.primary.Do(m.t, "SET b:tom 2000")
	m.follow()
	policy := client.TopUpPolicy{Threshold: 1000, Amount: 500, BackOff: time.Hour, KeyLifetime: time.Hour}
	_, err := m.client.SetTopUpPolicy(m.t.Context(), "tom", policy)
	m.check(err)
	m.says("redis move switch", 0, "go:")
	m.says("debit tom 11.00", 0)
	m.says("redis move back", 1, "tom an open top-up")
	_, err = m.client.RemoveTopUpPolicy(m.t.Context(), "tom")
	m.check(err)
	m.says("redis move back", 0, "back:")
}

// After going back, a program still sends the keys that it sent to Ballast.
func moveWithStrayKeys(m *move) {
	m.primary.Do(m.t, "SET b:stu 1000")
	m.follow("--skip-bad")
	m.says("redis move switch", 0, "go:")
	m.says("redis move back", 0, "back:", "?id= or ?overrun")
	m.primary.Do(m.t, "INCRBY b:stu?id=payment-2 5000")
	m.says("redis move switch", 1, "b:stu?id=payment-2 stray_key")
	m.says("account get stu?id=payment-2", 1)
	from := " redis://" + m.primary.Address + " --keys 'b:{account}' --ledger stray"
	m.says("reconcile --skip-bad --missing-as-zero --tolerance 99 --redis"+from, 5, "b:stu?id=payment-2 stray_key - 50.00", "delete the key")
	m.says("import redis --dry-run --connect"+from, 1, "key b:stu?id=payment-2: a program has sent")
	m.startMover()
	m.says("redis move switch", 1, "b:stu?id=payment-2 stray_key")
	m.primary.Do(m.t, "INCRBY b:stu 5000", "DEL b:stu?id=payment-2")
	if out := m.says("redis move switch", 0, "go:"); strings.Contains(out, "payment-2") {
		m.t.Error(out)
	}
	m.has("stu", 6000)
}
