package importtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Each case has a Redis and a ledger of its own, whose name is that of the case.
func TestMove(t *testing.T) {
	t.Parallel()
	c := startDev(t, oneNode)
	for ledger, play := range map[string]struct {
		replicas int
		run      func(*move)
	}{
		"rehearsal": {0, moveAfterRehearsal},
		"quiet":     {0, moveWithoutTopUps},
		"empty":     {0, moveFromEmptyRedis},
		"failover":  {2, moveWithFailovers},
		"killed":    {0, moveKilledInTheStop},
		"busy":      {1, moveKilledUnderLoad},
		"forms":     {0, moveEveryFormBack},
		"hosted":    {0, moveWithoutFence},
		"imported":  {0, moveByImport},
		"leftovers": {0, moveWithLeftovers},
		"unit":      {0, moveWithAnotherUnit},
		"debts":     {0, moveWithPassingDebts},
		"writer":    {0, moveWithForgottenWriter},
		"unseen":    {0, moveKilledWithWriter},
		"restarted": {0, moveWithRestartedRedis},
		"reused":    {1, moveWithReusedReplica},
		"lagging":   {1, moveWithEmptyReplicaPromoted},
		"fenced":    {1, moveWithEmptyReplicaPromotedAfterSwitch},
		"replaced":  {1, moveWithStrangerAtAReplicasAddress},
		"orphaned":  {1, moveWithOnlyAnEmptyReplicaLeft},
		"forgetful": {0, moveBackToRedisWithoutItsIDs},
		"card":      {0, moveBackWithOpenTopUp},
		"books":     {0, moveWithCleanBooks},
		"finished":  {1, moveFinished},
		"abandoned": {0, moveAbandoned},
		"module":    {0, moveWithModule},
		"user":      {0, moveWithUser},
		"password":  {0, moveWithPassword},
		"sentinel":  {1, moveWithSentinel},
		"saved":     {0, moveWithSavedFence},
		"inherited": {0, moveWithInheritedFence},
		"uncounted": {0, moveWithResetStatistics},
		"released":  {0, moveWithReleasedClaims},
		"late":      {0, moveLongAfterRelease},
		"cutoff":    {0, moveWithClaimCutOff},
		"failed":    {0, moveKilledAfterCuttingOff},
		"claiming":  {0, moveWhileProgramsGoOnClaiming},
		"sharded":   {0, moveBackToShards},
		"checklist": {0, moveWithWarnings},
		"stray":     {0, moveWithStrayKeys},
		"userless":  {1, moveWithoutUserOnReplica},
		"stranger":  {0, moveWithStranger},
		"hidden":    {0, moveWithHiddenReplicas},
		"idle":      {0, moveWithIdleConnections},
		"swapped":   {0, moveWithSwappedDatabase},
		"unbooked":  {0, moveLeftWithListedEntries},
		"topup":     {0, moveLeftWithOpenTopUp},
		"behind":    {1, moveLeftWithReplicaBehind},
		"undecided": {0, moveLeftBeforeGo},
		"older":     {0, moveBegunWithoutState},
		"rival":     {0, moveWithTwoMovers},
		"field":     {0, moveBackToExpiringField},
		"unmoved":   {0, moveWithPaymentInStaleRedis},
		"relapse":   {0, moveWithOldRecordOfLeaving},
		"forced":    {0, moveLeftToStaleRedis},
		"unpaid":    {0, moveLeftWithRefusedDebits},
		"full":      {0, moveLeftWithFullRedis},
		"untaken":   {0, moveWithIDsLeftBehind},
		"undone":    {0, moveLeftAndRewound},
		"noteless":  {0, moveBackAndRewindWithoutNotes},
		"rewound":   {0, moveBackAndRewindToBallastsTurn},
		"ancient":   {0, moveBackAndRewindPastTheSwitch},
		"masked":    {0, moveFromRedisThatLosesDataInARehearsal},
		"copied":    {0, moveFromRedisThatLosesCopiedChanges},
	} {
		t.Run(ledger, func(t *testing.T) {
			t.Parallel()
			m := newMove(t, c, play.replicas)
			m.says("ledger create "+ledger+" --asset USD --scale 2", 0)
			m.command = "ballast redis move run --keys 'b:{account}' --connect redis://" + m.primary.Address + " --ledger " + ledger
			play.run(m)
		})
	}
}

// follow starts the mover, and waits until both sides agree.
func (m *move) follow(flags ...string) {
	m.t.Helper()
	m.startMover(flags...)
	m.agrees()
}

func (m *move) agrees() {
	m.t.Helper()
	m.says("redis move status --wait", 0, " 0 differences")
}

func moveAfterRehearsal(m *move) {
	m.primary.Do(m.t, "MSET b:ann 2000 b:gone 500 session:1 x")
	m.follow()
	m.says("debit ann 1.00 --id early", 1, "the ledger is on standby")
	m.says("debit ann 1.00 --id early", 1, "the ledger was on standby")
	m.says("redis move rehearse", 0)
	m.says("debit ann 1.00", 0)
	m.primary.Do(m.t, "DECRBY b:ann 100", "DEL b:gone") // another charge, which only happens to be equal
	m.says("redis move switch", 1, "ann charged 19.00 19.00", "gone missing")
	m.has("gone", 500)

	seen := m.code()
	m.says("debit ann 2.00", 0)
	m.says("redis move accept 00000000", 1, "does not match a recent list")
	m.says("redis move accept "+seen, 0, "moved by -3.00", "1 difference")
	m.has("gone", 0)
	m.killMover()
	m.check(os.RemoveAll(filepath.Join(m.dir, "redis-move")))
	m.startMover()
	seen = m.code()
	m.has("ann", 1700)
	m.says("redis move accept "+seen, 0, "0 differences")
	m.has("ann", 1900)
	m.says("redis move rehearse --end", 0)

	m.primary.Do(m.t, "SET b:ann 12,50", "SET b:@x 1")
	m.says("redis move switch", 1, "ann unreadable", "@x unreadable")
	m.primary.Do(m.t, "SET b:ann 1250", "DEL b:@x")
	m.says("redis move switch", 1, `other keys such as "session:1"`)
	m.answers("DECRBY b:ann 50", "1200")
	m.says("redis move switch --accept other-keys", 1, "credited twice", "--accept ids")
	m.says("redis move switch --accept other-keys,ids", 0, "go:")
	m.has("ann", 1200)
	m.says("redis move rehearse", 1, "only while Redis serves")
}

func moveWithoutTopUps(m *move) {
	ctx := m.t.Context()
	m.primary.Do(m.t, "MSET b:low 2000 b:owes -35 b:nothing 0")
	m.follow()
	_, err := m.client.SetLowBalance(ctx, "low", 1000)
	m.check(err)
	_, err = m.client.SetTopUpPolicy(ctx, "low", client.TopUpPolicy{Threshold: 1000, Amount: 500, BackOff: time.Hour, KeyLifetime: time.Hour})
	m.check(err)
	notices := func() (n int) {
		for e, err := range m.client.Statement(ctx, "low", 0) {
			m.check(err)
			if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LOW_BALANCE || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_OPENED {
				n++
			}
		}
		return n
	}
	m.primary.Do(m.t, "MSET b:low 100 b:owes -80")
	m.says("redis move switch", 0, "go:")
	m.has("low", 100)
	m.has("owes", -80)
	before := notices()
	m.says("debit low 0.01", 0)
	if after := notices(); before != 0 || after != 1 {
		m.t.Errorf("%d top-ups and alerts before the first charge, and %d after it", before, after)
	}
	m.says("debit nothing 0.01 --overrun", 1)
	m.says("credit owes 0.80", 0)
	m.says("debit owes 0.01", 1)
}

func moveFromEmptyRedis(m *move) {
	m.startMover()
	m.ends("has a balance")
	m.primary.Do(m.t, "SET b:eve 2000")
	m.follow("--missing-as-zero")
	m.primary.Do(m.t, "SAVE", "MULTI", "FLUSHDB", "DECRBY b:eve 5", "EXEC")
	m.ends("has come back empty")
	m.startMover("--missing-as-zero")
	m.ends("has come back empty")
	m.has("eve", 2000)

	m.primary.Restart(m.t)
	m.follow("--accept source")
	m.says("redis move switch", 0, "go:")
	m.says("debit eve 1.00", 0)
	m.says("redis move back", 0, "back:")
	m.primary.Restart(m.t)
	m.ends("has come back with old data")
	m.has("eve", 1900)
}

func moveWithFailovers(m *move) {
	m.primary.Do(m.t, "MSET b:fay 2000 b:fred 100")
	m.follow()
	m.primary.Do(m.t, "MULTI", "CLIENT KILL TYPE pubsub", "SET b:fred 200", "EXEC", "WAIT 2 0")
	m.agrees()
	m.has("fred", 200)

	m.primary.Kill()
	m.primary = m.replicas[0]
	m.primary.Do(m.t, "REPLICAOF NO ONE", "SET b:fay 1500")
	m.replicate(m.replicas[1])
	m.agrees()
	m.has("fay", 1500)
	m.follow() // with the address of the old primary
	m.says("redis move switch", 1, "--accept replicas")
	m.says("redis move switch --accept replicas", 0, "go:")

	m.killMover()
	m.primary = m.replicas[1]
	m.primary.Do(m.t, "REPLICAOF NO ONE")
	m.answers("DECRBY b:fay 1", "NOREPLICAS")
}

// The test leaves both sides as a mover does that is killed between its steps.
func moveKilledInTheStop(m *move) {
	record := func(phase string) {
		_, err := m.client.SetFrozen(m.t.Context(), "@killed/standby", client.FullyFrozen, client.WithReference("redis move: "+phase))
		m.check(err)
	}
	m.primary.Do(m.t, "SET b:kim 2000")
	m.follow()
	m.says("redis move switch --max-stop 1ns", 1, "--max-stop")
	m.answers("DECRBY b:kim 100", "1900")
	m.says("redis move switch", 0, "go:")
	m.follow()
	m.says("redis move switch", 0, "go: Ballast serves already")
	m.answers("DECRBY b:kim 1", "NOREPLICAS")

	record("following") // the fence is up, and "go" is not recorded
	m.ends("this mover stops")
	m.follow()
	m.answers("DECRBY b:kim 100", "1800")
	m.says("redis move switch", 0, "go:")
	m.says("debit kim 1.00", 0)

	m.killMover()
	record("stopped") // Redis lacks the last charge
	m.follow()
	m.answers("DECRBY b:kim 1", "NOREPLICAS")
	m.says("debit kim 1.00", 0)
	m.says("redis move back --max-stop 1ns", 1, "Ballast serves", "--max-stop")
	m.says("debit kim 1.00", 0)
	m.says("redis move back", 0, "back: Redis serves")
	m.says("debit kim 1.00", 1)
	m.answers("DECRBY b:kim 100", "1400")
}

// The mover is killed as soon as the side that serves refuses a write.
func moveKilledUnderLoad(m *move) {
	w := startWriters(m)
	m.command += " --keys 'balance:{account}'"
	m.follow()
	interrupt := func(step string, stopped func() bool) {
		var asking sync.WaitGroup
		asking.Go(func() { m.typed("ballast redis move " + step) })
		m.until("the stop", stopped)
		m.killMover()
		asking.Wait()
		m.startMover()
		w.awaitChanges()
		m.says("redis move "+step, 0)
		w.checkHandover(step == "switch")
	}
	interrupt("switch", func() bool { return m.ask(m.primary, "INCRBY balance:alice 0") != "2000" })
	interrupt("back", func() bool {
		standby, err := m.client.Account(m.t.Context(), "@busy/standby")
		return err != nil || standby.GetFrozen()
	})

	m.follow("--no-fence")
	w.takeLongestStop()
	out, _ := m.typed("ballast redis move switch")
	w.awaitChanges()
	if !strings.Contains(out, "balances still change") && w.takeLongestStop() < time.Second/2 {
		m.t.Errorf("a switch without the fence, while programs write: %s", out)
	}
}

// allow makes a user who may use only the commands that the guide lists for some purposes, and
// returns the flag to connect as that user.
func (m *move) allow(purposes string) string {
	rules := "ACL SETUSER mover on >sesame ~* &__redis__:invalidate"
	listed := m.reference(regexp.MustCompile(`(?m)^\| (?:` + purposes + `) \|(.*)$`))
	for _, command := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(listed, -1) {
		rules += " +" + strings.Replace(command[1], " ", "|", 1)
	}
	m.primary.Do(m.t, rules)
	return "--connect redis://mover:sesame@" + m.primary.Address
}

func moveEveryFormBack(m *move) {
	m.primary.Do(m.t, "SET b:minor -35 EX 9000", "MSET b2:major 12.5 b2:whole 12", "HSET u:field quota 700 name x", "HSET all one 1 two 2")
	m.follow(m.allow("following|the fence|writing"), "--keys 'b:{account}, b2:{account} as decimals, u:{account} quota, all {account}'")
	m.primary.Do(m.t, "HINCRBY all one 4", "HDEL all two", "HINCRBY u:field quota 1")
	m.says("redis move accept "+m.code(), 0, "0 differences")
	m.says("redis move switch", 1, `the other fields of "u:field"`)
	m.says("redis move switch --accept other-keys,ids", 0, "go:")
	m.says(`account create 'a,"b' --ledger forms`, 0)
	for account, units := range map[string]int64{"minor": 5, "major": 1, "whole": 100, "field": 1, "one": 1, `a,"b`: 9} {
		_, err := m.client.Credit(m.t.Context(), account, units)
		m.check(err)
	}
	m.says("grant create one 3.00", 0)
	m.says("redis move back", 1, "one 3.00 in grants", "--accept terms")
	m.answers("HINCRBY all one 1", "NOREPLICAS")
	m.says("redis move back --accept terms", 0, "back:")
	for command, want := range map[string]string{
		"GET b:minor": "-30", "PERSIST b:minor": "1", "GET b2:major": "12.51", "GET b2:whole": "13", "HGET u:field quota": "702",
		"HGET u:field name": "x", "HGET all one": "306", `GET b:a,"b`: "9",
	} {
		m.answers(command, want)
	}
	m.agrees()
}

func moveWithoutFence(m *move) {
	m.primary.Do(m.t, "SET hal 20.00")
	m.command += " --keys '' --match '*' " + m.allow("following|writing")
	m.follow()
	m.says("redis move switch", 1, "refuses CONFIG", "--no-fence")
	m.follow("--no-fence")
	m.says("redis move switch", 0, "go:")
	m.killMover()
	m.says("debit hal 1.00", 0)
	m.primary.Do(m.t, "SET hal 17.50")
	m.startMover("--no-fence")
	m.says("redis move back", 1, "hal written 16.50 19.00 changed by -2.50 in Redis")
	m.says("redis move accept "+m.code(), 0)
	m.says("redis move back", 0, "back:")
	m.answers("GET hal", "19.00")
	m.says("redis move switch", 0, "go:")
	m.says("redis move finish", 0, "finished: Ballast serves.", "Redis has no fence")
	m.answers("DBSIZE", "2")
	m.answers("HGET ballast-move:hosted:state serving", "ballast")
}

func moveByImport(m *move) {
	importing := "import redis --keys 'b:{account}' --ledger imported --connect redis://" + m.primary.Address
	m.primary.Do(m.t, "MSET b:ida -35 b:ike 0 b:ivy 2000")
	m.says(importing, 0, "1 account with a debt")
	m.has("ida", -35)
	m.says("debit ike 0.30 --overrun", 1)
	m.says("debit ivy 1.00", 0)
	m.primary.Do(m.t, "MSET b:ida -90 b:ivy 1650")
	m.says(importing+" --update", 1, "account ivy: balance 19.00, expected 16.50", "--overwrite")
	m.has("ida", -90)
	m.startMover()
	m.ends("--accept used")
	m.says(importing+" --overwrite", 0)
	m.has("ivy", 1650)
	m.follow()
}
