package importtest

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/client"
)

// leaving returns the arguments that go back without Ballast.
func (m *move) leaving(ledger string) string {
	return "redis move back --without-ballast --callers-stopped --connect redis://" + m.primary.Address + " --ledger " + ledger
}

// pastFence runs commands on a primary that has the fence.
func (m *move) pastFence(commands ...string) {
	m.t.Helper()
	m.primary.Do(m.t, append(append([]string{"CONFIG SET min-replicas-max-lag 0"}, commands...), "CONFIG SET min-replicas-max-lag 10")...)
}

// cutOffReplica keeps the first replica from getting any further write.
func (m *move) cutOffReplica() {
	m.replicas[0].Do(m.t, "CONFIG SET masteruser nobody", "CONFIG SET masterauth wrong")
	m.primary.Do(m.t, "CLIENT KILL TYPE replica")
}

// listed returns the numbers of the listed entries by their ids, and checks their reasons.
func (m *move) listed(reasons map[string]string) map[string]string {
	m.t.Helper()
	out := m.says("redis move status --wait", 5, fmt.Sprint(len(reasons), " listed entr"))
	entries := map[string]string{}
	for id, reason := range reasons {
		found := regexp.MustCompile(`(?m)^ *(\d+) +` + id + ` .* ` + reason + `$`).FindStringSubmatch(out)
		if found == nil {
			m.t.Fatalf("want %s listed as %s:\n%s", id, reason, out)
		}
		entries[id] = found[1]
	}
	return entries
}

// Redis lacks operations of every kind. The mover books only what it is sure of.
func moveLeftWithListedEntries(m *move) {
	m.primary.Do(m.t, "MSET b:lil 2000 b:lou 2000 b:lyn 100 left:0 1")
	m.follow("--ids 'left:*'")
	m.says(m.leaving("unbooked"), 0, "Redis serves already")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("redis move back --book all", 1, "Ballast serves", "no entries are listed")
	m.says("hold create lil 5.00 --id job", 0)
	m.says("redis move status --wait", 0, "Redis is current up to entry")
	m.killMover()
	for _, change := range []string{
		"debit lou 4.00 --id left:1", "credit lou 0.10 --id left:2",
		"debit lil 0.01 --id plain-1", "debit lil 0.02 --id plain-2", "hold capture job 1.00 --id left:3",
		"account create lee --ledger unbooked", "transfer lyn lee 0.04 --id left:4", "credit lil 0.08 --id settled:left:0",
	} {
		m.says(change, 0)
	}
	m.has("lil", 1905)
	m.says(strings.Replace(m.leaving("unbooked"), "--callers-stopped", "", 1), 2, "top-up workers")
	m.says(m.leaving("unbooked")+" --dry-run", 0, "Redis is current up to entry", "Nothing was changed")
	m.answers("DECRBY b:lou 1", "NOREPLICAS")
	for range 2 {
		m.says(m.leaving("unbooked"), 0, "back: Redis serves", "can fall below 0")
	}
	m.primary.Do(m.t, "DECRBY b:lou 1500", "SET left:2 1", "INCRBY b:lou 10", "DECRBY b:lil 1") // left:2 and plain-1 come again

	m.startMover("--ids 'left:*'")
	entries := m.listed(map[string]string{
		"left:1": "changed", "plain-1": "no_id", "plain-2": "no_id", "left:3": "other", "settled:left:0": "other",
	})
	m.says("debit lil 1.00", 1, "on standby")
	m.answers("MGET b:lil b:lou b:lyn b:lee left:4", "[1999 510 96 4 1]")
	for _, step := range []string{"switch", "finish"} {
		m.says("redis move "+step, 1, "has not settled")
	}
	m.says("redis move back --book "+entries["plain-2"], 0, "4 listed entries")
	m.says("redis move back --book "+entries["plain-2"], 1, "is not listed")
	m.startMover("--ids 'left:*'")
	m.says("redis move back --book all --drop "+entries["plain-1"], 0, "the mover has settled")
	m.agrees()
	m.answers("MGET b:lil b:lou b:lee left:3", "[1905 110 4 1]")
	m.has("lou", 110)
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit lou 1.00", 0)
	m.agrees()
	m.answers("GET b:lou", "210")
}

// A worker has charged a card, and reports that only when the ledger is on standby. An expiry is no
// caller's, and a claim with a lifetime proves nothing by its absence.
func moveLeftWithOpenTopUp(m *move) {
	ctx := m.t.Context()
	m.primary.Do(m.t, "MSET b:tia 2000 b:ted 0", "SET brief:0 1 EX 9000")
	m.follow("--ids 'brief:*'")
	policy := client.TopUpPolicy{Threshold: 1000, Amount: 5000, BackOff: time.Hour, KeyLifetime: time.Hour}
	_, err := m.client.SetTopUpPolicy(ctx, "tia", policy)
	m.check(err)
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("debit tia 11.00", 0)
	m.agrees()
	m.killMover()
	m.says("grant create ted 3.00 --id brief:1 --expires 1s", 0)
	m.says("credit ted 0.07 --id brief:2", 0)
	m.until("the expiry", func() bool {
		a, err := m.client.Account(ctx, "ted")
		return err != nil || a.GetPosted() == 7 && strings.Contains(m.says("statement ted", 0), "expired")
	})
	m.says(m.leaving("topup"), 0, "back:")
	m.startMover("--ids 'brief:*'")
	m.says("redis move status --wait", 5, "brief:1 ted 3.00 other", "brief:1 ted -3.00 automatic", "brief:2 ted 0.07 expired")
	m.says("redis move back --book all", 1, "1 top-up is open")
	for topUp, err := range m.client.ListTopUps(ctx, false) {
		m.check(err)
		if topUp.GetLedger() == "topup" {
			m.says("topup settle "+topUp.GetId()+" succeeded", 0)
		}
	}
	m.agrees()
	m.answers("MGET b:tia b:ted", "[5900 7]")
	m.has("tia", 5900)
}

// A failover loses the record of going back, and the last entry of the copy.
func moveLeftWithReplicaBehind(m *move) {
	const ids = "--ids 'behind:*'"
	m.primary.Do(m.t, "MSET b:bo 2000 behind:0 1")
	m.follow(ids)
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	replica := m.replicas[0]
	m.until("the switch", func() bool { return m.ask(replica, "HGET ballast-move:behind:state serving") == "ballast" })
	m.cutOffReplica()
	m.says("debit bo 1.00 --id behind:1", 0)
	m.agrees()
	m.killMover()
	m.says(m.leaving("behind"), 0, "back:", replica.Address+" is behind, so it keeps the fence")
	m.answers("GET b:bo", "1900")

	leaving := m.leaving("behind") // with the address of the old primary
	m.primary.Kill()
	m.primary = replica
	m.primary.Do(m.t, "REPLICAOF NO ONE")
	m.answers("DECRBY b:bo 5", "NOREPLICAS")
	m.says(leaving, 0, "back:")
	m.primary.Do(m.t, "SET b:behind-new 5")
	m.follow(ids)
	m.answers("GET b:bo", "1900")
	m.has("bo", 1900)
	m.has("behind-new", 5)
}

// The test leaves both sides as Ballast does when it fails before it has recorded "go".
func moveLeftBeforeGo(m *move) {
	m.primary.Do(m.t, "SET b:undine 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.pastFence("HSET ballast-move:undecided:state serving stopped")
	_, err := m.client.SetFrozen(m.t.Context(), "@undecided/standby", client.FullyFrozen, client.WithReference("redis move: following"))
	m.check(err)
	m.says(m.leaving("undecided")+" --dir elsewhere", 0, "back:")
	m.answers("DECRBY b:undine 100", "1900")
	m.follow()
	m.has("undine", 1900)
	m.says("redis move switch", 0, "go:")
	m.says("redis move status --wait", 0, "Ballast serves")
	m.says("redis move finish", 0, "finished:")
	m.says(m.leaving("undecided"), 1, "the move is finished")
}

// The test leaves Redis as a mover of release 0.13.0 does after a switch.
func moveBegunWithoutState(m *move) {
	const ids = "--ids 'older:*'"
	m.primary.Do(m.t, "MSET b:olaf 2000 older:0 1")
	m.follow(ids)
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.killMover()
	m.pastFence("DEL ballast-move:older:state")
	m.says("debit olaf 1.00 --id older:1", 0)
	m.says(m.leaving("older"), 1, "at best the balances of the switch")
	m.follow(ids)
	m.answers("MGET b:olaf older:1", "[1900 1]")

	m.killMover()
	m.pastFence("HSET ballast-move:older:state entry 999999999") // as if the cluster had been restored
	m.startMover(ids)
	m.ends("--accept restore")
	m.startMover(ids, "--accept history")
	m.ends("--accept restore")
	m.follow(ids, "--accept restore")
	m.says(m.leaving("older"), 0, "back:") // the mover runs, and reaches Ballast
	m.agrees()
	m.says("debit olaf 1.00", 1, "on standby")
	m.answers("DECRBY b:olaf 100", "1800")
}

// A mover is paused while another takes over, and wakes up with entries to write.
func moveWithTwoMovers(m *move) {
	m.primary.Do(m.t, "SET b:rita 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.agrees()
	first := m.mover
	m.check(syscall.Kill(first.PID(), syscall.SIGSTOP))
	m.says("debit rita 1.00", 0)
	m.mover = nil
	m.startMover("--dir second")
	m.says("redis move back --dir second", 0, "back:")
	m.mover = first
	m.check(syscall.Kill(first.PID(), syscall.SIGCONT))
	m.ends("this mover stops")
	m.answers("DECRBY b:rita 100", "1800")

	m.says("redis move switch --dir second", 0, "go:")
	other := newMove(m.t, startDev(m.t, oneNode), 0)
	other.says("ledger create rival --asset USD --scale 2", 0)
	other.command = m.command
	other.startMover()
	other.ends("handed its balances over to another cluster")
	m.answers("DECRBY b:rita 100", "NOREPLICAS")
}

// Redis comes back with the record of a way back that was settled before the last switch.
func moveWithOldRecordOfLeaving(m *move) {
	m.primary.Do(m.t, "SET b:rene 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.says("debit rene 1.00 --id relapse-1", 0)
	m.says(m.leaving("relapse"), 0, "back:")
	m.startMover()
	m.listed(map[string]string{"relapse-1": "no_id"})
	m.primary.Do(m.t, "SAVE")
	m.says("redis move back --book all", 0)
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.primary.Restart(m.t)
	m.programsUse("relapse", "ballast")
	m.says(m.leaving("relapse"), 1, "old data", "--accept copy")
	m.startMover()
	m.says("redis move status --wait", 5, "rene written", "Ballast serves")
	m.answers("DECRBY b:rene 1", "NOREPLICAS")
	m.answers("EXISTS ballast-move:relapse:unbooked", "0")
	m.says("debit rene 1.00", 0)
}

// Only an operator can make a Redis serve that has forgotten the switch.
func moveLeftToStaleRedis(m *move) {
	m.primary.Do(m.t, "SET b:fritz 2000")
	m.follow()
	m.primary.Do(m.t, "SAVE")
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.primary.Restart(m.t)
	m.says(m.leaving("forced"), 1, "old data")
	m.says(m.leaving("forced")+" --dir elsewhere", 0, "give --accept copy")
	m.programsUse("forced", "ballast")
	m.says(m.leaving("forced")+" --dir elsewhere --accept copy", 0, "back:")
	m.programsUse("forced", "redis")
	m.follow()
	m.says("debit fritz 1.00", 1, "on standby")
	m.says("redis move switch", 0, "go:")
	m.programsUse("forced", "ballast")
}

// Redis lacks una's payment, and vic spends his money there. Only wil's debit cannot have been
// refused. Redis gets una's payment before the mover settles.
func moveLeftWithRefusedDebits(m *move) {
	const ids = "--ids 'unpaid:*'"
	m.primary.Do(m.t, "MSET b:u-una 100 b:u-vic 3000 b:u-wil 3000 unpaid:0 1")
	m.follow(ids)
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.killMover()
	m.says("credit u-una 50.00 --id unpaid:1", 0)
	for _, name := range []string{"una", "vic", "wil"} {
		m.says("debit u-"+name+" 30.00 --id unpaid:"+name, 0)
	}
	m.says(m.leaving("unpaid"), 0, "back:")
	m.primary.Do(m.t, "DECRBY b:u-vic 1", "SET unpaid:1 1", "INCRBY b:u-una 5000")
	m.startMover(ids)
	entries := m.listed(map[string]string{"unpaid:una": "funds", "unpaid:vic": "funds"})
	m.says("redis move back --book all --drop "+entries["unpaid:una"], 0)
	m.answers("MGET b:u-una b:u-vic b:u-wil", "[5100 -1 0]")
}

func moveLeftWithFullRedis(m *move) {
	m.primary.Do(m.t, "SET b:fulco 2000")
	m.follow()
	m.says("redis move switch", 0, "go:")
	m.agrees()
	m.killMover()
	m.primary.Do(m.t, "CONFIG SET maxmemory 1")
	m.says(m.leaving("full"), 1, "CONFIG SET maxmemory")
	m.primary.Do(m.t, "CONFIG SET maxmemory 0")
	m.answers("DECRBY b:fulco 1", "NOREPLICAS")
	m.says(m.leaving("full"), 0, "back:")
	m.answers("DECRBY b:fulco 1", "1999")
}
