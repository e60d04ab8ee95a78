package importtest

import (
	"os"
	"path/filepath"
	"strings"
)

// goBackAndLose goes back after Ballast has booked two changes. The mover copies a third from
// Redis, and Redis then restarts from its last snapshot.
func (m *move) goBackAndLose(ledger string) {
	m.says("credit "+ledger+"-a 8.00 --id "+ledger+":own", 0)
	m.says("debit "+ledger+"-a 1.00 --id "+ledger+":repeated", 0)
	m.says("redis move back", 0, "back:")
	m.primary.Do(m.t, "SET "+ledger+":copied 1", "INCRBY b:"+ledger+"-b 300")
	m.agrees()
	m.says("redis move rehearse", 0)
	m.says("debit "+ledger+"-a 0.07", 0)
	m.says("redis move rehearse --end", 0)
	m.says("redis move accept "+m.code(), 0)
	m.killMover()
	m.primary.Restart(m.t)
}

// recoverLoss checks that every change is kept or shown, whichever side has taken it.
func (m *move) recoverLoss(ledger, ids string) {
	a, b := ledger+"-a", ledger+"-b"
	m.primary.Do(m.t, "SET "+ledger+":repeated 1", "DECRBY b:"+a+" 100", "SET "+ledger+":new 1", "INCRBY b:"+b+" 50")
	m.startMover(ids)
	m.ends("has come back with old data")
	m.answers("INCRBY b:"+a+" 1", "NOREPLICAS")
	m.says("redis move status --timeout 1s", 1, "has come back with old data")

	m.startMover(ids, "--accept source")
	if out := m.says("redis move status --wait", 5, ledger+":own "+a+" 8.00", "1 listed entry"); strings.Contains(out, "0.07") {
		m.t.Errorf("the charge of the rehearsal is listed:\n%s", out)
	}
	m.programsUse(ledger, "redis")
	m.startMover(ids)
	m.says("redis move back --book all", 0)
	m.answers("GET b:"+a, "1700")
	m.answers("EXISTS "+ledger+":own", "1")

	for range 2 {
		m.says("redis move status --wait", 5, b+" lost 10.50 13.00", "1 difference", "1 id is in doubt")
		m.has(b, 1300)
		m.startMover(ids)
	}
	m.says("redis move switch", 1, "1 account differs")
	m.primary.Do(m.t, "SET "+ledger+":copied 1", "INCRBY b:"+b+" 300")
	m.says("redis move accept "+m.code(), 0)
	m.has(a, 1700)
	m.has(b, 1350)
	m.primary.Do(m.t, "INCRBY b:"+b+" 1")
	m.follow(ids)
	m.has(b, 1351)
}

// After going back, Redis restarts from a snapshot of the time when Ballast served.
func moveBackAndRewindToBallastsTurn(m *move) {
	const ids = "--ids 'rewound:*'"
	m.primary.Do(m.t, "MSET b:rewound-a 900 b:rewound-b 1000 rewound:old 1")
	m.follow(ids)
	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
	m.says("credit rewound-a 1.00", 0)
	m.agrees()
	m.primary.Do(m.t, "SAVE")
	m.says("redis move back", 0, "back:")
	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
	m.goBackAndLose("rewound")
	m.recoverLoss("rewound", ids)
}

// After going back, Redis restarts from a snapshot that knows of no switch.
func moveBackAndRewindPastTheSwitch(m *move) {
	const ids = "--ids 'ancient:*'"
	m.primary.Do(m.t, "MSET b:ancient-a 1000 b:ancient-b 1000 ancient:old 1")
	m.follow(ids)
	m.primary.Do(m.t, "SAVE")
	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
	m.goBackAndLose("ancient")
	m.recoverLoss("ancient", ids)
}

// Redis has never handed over, so it keeps serving. But the mover overwrites no copy unseen.
func moveFromRedisThatLosesCopiedChanges(m *move) {
	m.primary.Do(m.t, "SET b:copied-a 1000")
	m.follow()
	m.primary.Do(m.t, "INCRBY b:copied-a 500")
	m.agrees()
	m.primary.Do(m.t, "MULTI", "FLUSHDB", "SET b:copied-a 1000", "EXEC")
	m.ends("has come back empty")
	m.answers("DECRBY b:copied-a 1", "999")
	m.startMover("--accept source")
	m.says("redis move status --wait", 5, "copied-a lost 9.99 15.00")
	m.says("redis move accept "+m.code(), 0)
	m.has("copied-a", 999)
	if !strings.Contains(m.log(), `Overwriting account "copied-a"`) {
		m.t.Error("the log lacks the overwritten amount")
	}
}

// A rehearsal's charge is still open when Redis loses a payment of the same account.
func moveFromRedisThatLosesDataInARehearsal(m *move) {
	m.primary.Do(m.t, "MSET b:masked-a 1500 b:masked-b 1000 b:masked-c 1500 b:masked-d 1500")
	m.follow()
	m.says("redis move rehearse", 0)
	m.says("debit masked-a 0.07", 0)
	m.says("debit masked-b 0.07", 0)
	m.says("debit masked-c 5.00", 0) // as much as Redis loses, so the balances will be equal
	m.says("debit masked-d 0.07", 0)
	m.says("redis move rehearse --end", 0)
	m.primary.Do(m.t, "MULTI", "FLUSHDB", "MSET b:masked-a 1000 b:masked-b 1000 b:masked-c 1000 b:masked-d 1000", "EXEC")
	m.ends("has come back empty")
	m.startMover("--accept source")
	m.says("redis move status --wait", 5, "masked-a lost 10.00 14.93", "masked-b charged", "send each lost change to Redis again")
	m.says("redis move status --wait", 5, "masked-c lost 10.00 10.00", "masked-d lost")

	// Once the lost payment is back, a later change is no reason to send that payment again.
	for _, change := range []string{"INCRBY b:masked-d 500", "DECRBY b:masked-d 1"} {
		m.primary.Do(m.t, change)
		m.says("redis move status --wait", 5, "masked-d charged")
	}
	m.says("redis move accept "+m.code(), 0)
	m.agrees()
	m.has("masked-a", 1000)
	m.has("masked-b", 1000)
	m.has("masked-c", 1000)
	m.has("masked-d", 1499)
	if !strings.Contains(m.log(), `Overwriting account "masked-a": Redis has lost data, and Ballast had 15.00`) {
		m.t.Error("the log lacks the overwritten amount")
	}
}

// Redis loses the record of going back without Ballast, and the entry that settling has booked.
func moveLeftAndRewound(m *move) {
	const ids = "--ids 'undone:*'"
	m.primary.Do(m.t, "MSET b:undone-a 1000 undone:old 1")
	m.follow(ids)
	m.says("redis move switch --claim-time 1ms --accept ids", 0, "go:")
	m.agrees()
	m.killMover()
	m.primary.Do(m.t, "SAVE")
	m.says("credit undone-a 8.00 --id undone:own", 0)
	m.says(m.leaving("undone"), 0, "back:")
	m.follow(ids)
	m.answers("GET b:undone-a", "1800")
	m.primary.Restart(m.t)
	m.ends("Redis refuses writes")
	m.answers("DECRBY b:undone-a 1", "NOREPLICAS")
	m.startMover(ids, "--accept source")
	m.says("redis move status --wait", 5, "undone:own undone-a 8.00 lost")
	m.says("redis move back --book all", 0)
	m.agrees()
	m.answers("DECRBY b:undone-a 1", "1799")
}

// Without its notes the mover cannot see that the marker is old, but Redis's position shows it.
func moveBackAndRewindWithoutNotes(m *move) {
	m.primary.Do(m.t, "SET b:noteless-a 1000")
	m.follow()
	m.primary.Do(m.t, "SAVE")
	m.says("redis move switch", 0, "go:")
	m.says("credit noteless-a 8.00 --id noteless:own", 0)
	m.says("redis move back", 0, "back:")
	m.killMover()
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.primary.Restart(m.t)
	m.startMover()
	m.says("redis move status --wait", 5, "noteless:own noteless-a 8.00")
	m.has("noteless-a", 1800)
}
