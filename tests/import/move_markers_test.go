package importtest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Both scripts get the keys of their ids from the program, and recognise only their own values.
func TestEachIDInRedisFitsItsScript(t *testing.T) {
	t.Parallel()
	const script = "if redis.call('GET', KEYS[2]) == '%[1]s' then return -1 end redis.call('SET', KEYS[2], '%[1]s'%[2]s) " +
		"return redis.call('%[3]s', KEYS[1], ARGV[1])"
	declarations := declare(scripts.Credit, "KEYS[2]", fmt.Sprintf(script, "paid", "", "INCRBY")) +
		declare(scripts.Debit, "KEYS[2]", fmt.Sprintf(script, "used", ", 'EX', 86400", "DECRBY"))
	for claimTime, expires := range map[string]bool{"0": true, "1ms": false} {
		t.Run("claim time "+claimTime, func(t *testing.T) {
			t.Parallel()
			m := switchedWith(t, declarations, claimTime, "SET op:1 paid", "SET op:2 used EX 86400")
			m.killMover() // the next one must know what the switch was told
			m.says("credit alice 1.00 --id op:payment", 0)
			m.says("debit alice 1.00 --id op:debit", 0)
			m.follow()
			m.says("redis move back", 0, "back:")
			m.answers("GET op:payment", "paid")
			m.answers("TTL op:payment", "-1")
			m.answers("GET op:debit", "used")
			m.lastsADay("op:debit", expires)
		})
	}
}

// declare returns the declaration of a script whose balance is KEYS[1] and whose amount is ARGV[1].
func declare(do scripts.Action, id, source string) string {
	text := fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\nid = %q\ndo = %q\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\n"+
		"applied = 'balance'\nunknown = 'nil'\n", scripts.Hash(source), source, id, do)
	if do == scripts.Debit {
		text += "insufficient = 'nil'\n"
	}
	return text
}

// declareWithSet declares a script that gets the key of its set. An empty lifetime is for ever.
func declareWithSet(do scripts.Action, change, lifetime string) string {
	source := "if redis.call('SADD', KEYS[2], ARGV[2]) == 0 then return -1 end "
	if lifetime != "" {
		source += "redis.call('EXPIRE', KEYS[2], " + lifetime + ") "
	}
	return declare(do, "KEYS[2] .. ':' .. ARGV[2]", source+"return redis.call('"+change+"', KEYS[1], ARGV[1])")
}

// switchedWith returns a move that has switched. Redis had alice's balance, and the ids that some
// commands have written to keys that begin with op:.
func switchedWith(t *testing.T, declarations, claimTime string, commands ...string) *move {
	t.Helper()
	m := followingWith(t, declarations, "--keys 'b:{account}' --ids 'op:*'", append(commands, "SET b:alice 5000")...)
	m.says("redis move switch --claim-time "+claimTime, 0, "go:")
	return m
}

// followingWith returns a move whose mover has some flags, and follows what some commands wrote.
func followingWith(t *testing.T, declarations, flags string, commands ...string) *move {
	t.Helper()
	m := newMove(t, startDev(t, oneNode), 0)
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.command = "ballast redis move run --ledger usd --connect redis://" + m.primary.Address + " " + flags
	if declarations != "" {
		m.check(os.WriteFile(filepath.Join(m.dir, "scripts.toml"), []byte(declarations), 0o600))
		m.command += " --scripts scripts.toml"
	}
	m.primary.Do(t, commands...)
	m.follow()
	return m
}

// lastsADay checks whether a key expires in about a day, or else never.
func (m *move) lastsADay(key string, expires bool) {
	m.t.Helper()
	left, err := redis.Int64(m.dial(m.primary.Address).Do("TTL", key))
	if err != nil || expires && left < 86_000 || !expires && left != -1 {
		m.t.Errorf("%s has a TTL of %d s: %v", key, left, err)
	}
}

// A script keeps the ids of debits in sets that expire. A program claims the ids of payments in
// other sets, which must stay.
func TestASetOfClaimsDoesNotExpireLikeAScriptsSet(t *testing.T) {
	t.Parallel()
	m := switchedWith(t, declareWithSet(scripts.Debit, "DECRBY", "86400"), "1ms", "SADD op:used 1")
	m.says("credit alice 1.00 --id op:paid:17", 0)
	m.says("charge alice 1.00 --id op:charged:3", 0)
	m.says("redis move back", 0, "back:")
	m.answers("SISMEMBER op:paid 17", "1")
	m.lastsADay("op:paid", false)
	m.lastsADay("op:charged", false)
}

// Nobody renews a set in Redis while Ballast serves, so the set is about to expire.
func TestANewIDDoesNotExpireWithItsOldSet(t *testing.T) {
	t.Parallel()
	daily := declareWithSet(scripts.Debit, "DECRBY", "86400")
	for name, test := range map[string]struct {
		declarations, claimTime string
		expires                 bool
	}{
		"a constant lifetime":          {daily, "0", true},
		"a lifetime that varies":       {declareWithSet(scripts.Debit, "DECRBY", "ARGV[3]"), "0", false},
		"another script's set is kept": {daily + declareWithSet(scripts.Credit, "INCRBY", ""), "0", false},
		"a program without a script":   {"", "1ms", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := switchedWith(t, test.declarations, test.claimTime, "SADD op:used 1", "EXPIRE op:used 3600")
			m.says("debit alice 1.00 --id op:used:2", 0)
			m.says("redis move back", 0, "back:")
			m.answers("SISMEMBER op:used 2", "1")
			m.lastsADay("op:used", test.expires)
		})
	}
}

func TestARestartedMoverKnowsHowIDsWereKept(t *testing.T) {
	t.Parallel()
	m := switchedWith(t, "", "1ms", "SADD op:seen 1", "EXPIRE op:seen 3600")
	m.killMover()
	m.pastFence("DEL op:seen") // as if it had expired
	m.follow()
	m.says("credit alice 1.00 --id op:seen:17", 0)
	m.says("redis move back", 0, "back:")
	m.answers("SISMEMBER op:seen 17", "1")
}

func TestASecondSwitchKnowsHowIDsWereKept(t *testing.T) {
	t.Parallel()
	m := switchedWith(t, "", "1ms", "SET op:paid:1 1", "SADD op:seen 1", "EXPIRE op:seen 3600")
	m.says("redis move back", 0, "back:")
	m.killMover()
	m.primary.Do(t, "DEL op:seen") // as if it had expired
	m.follow()
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit alice 1.00 --id op:seen:17", 0)
	m.says("redis move back", 0, "back:")
	m.answers("SISMEMBER op:seen 17", "1")
}

// The script leaves the expiry of its set to the program. The set has expired before settling.
func TestSettlingListsWhatAnExpiredSetMayHaveHad(t *testing.T) {
	t.Parallel()
	m := switchedWith(t, declareWithSet(scripts.Debit, "DECRBY", ""), "0", "SADD op:used 1", "EXPIRE op:used 3600")
	m.killMover()
	m.says("debit alice 5.00 --id op:used:2", 0)
	m.says(m.leaving("usd"), 0, "back: Redis serves")
	m.primary.Do(t, "DECRBY b:alice 500", "DEL op:used")
	m.startMover()
	m.listed(map[string]string{"op:used:2": "expired"})
	m.answers("GET b:alice", "4500")
}

func TestWithoutTheFenceARepeatAfterTheListingIsNotBooked(t *testing.T) {
	t.Parallel()
	m := followingWith(t, "", "--keys 'b:{account}' --ids 'op:*' --no-fence", "SET b:alice 5000", "SET op:1 1 EX 3600")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.killMover()
	m.says("credit alice 1.00 --id op:early", 0)
	m.says("credit alice 2.00 --id op:late", 0)
	m.says(m.leaving("usd"), 0, "back: Redis serves")
	m.primary.Do(t, "SET op:early 1 EX 3600") // perhaps before the way back, with its credit in Ballast
	m.startMover()
	m.listed(map[string]string{"op:early": "claimed", "op:late": "expired"})
	m.primary.Do(t, "SET op:late 1 EX 3600", "INCRBY b:alice 200")
	m.says("redis move back --book all", 0, "has left out the entries whose ids Redis has")
	m.answers("GET b:alice", "5200")
	m.says("redis move back --book "+m.listed(map[string]string{"op:early": "claimed"})["op:early"], 0)
	m.answers("GET b:alice", "5300")
}

func TestAnIDLeavesTheExpiryOfAnotherStringAlone(t *testing.T) {
	t.Parallel()
	m := switchedWith(t, "", "1ms", "SET op:1 1")
	m.pastFence("SET op:job worker-3 EX 86400")
	m.says("debit alice 1.00 --id op:job", 0)
	m.says("redis move back", 0, "back:")
	m.lastsADay("op:job", true)
}

// The claim has the value of the script's ids. It was repeated in Redis, and has expired since.
func TestSettlingListsWhatAnExpiredClaimMayHaveRepeated(t *testing.T) {
	t.Parallel()
	pay := declare(scripts.Credit, "KEYS[2]",
		"if not redis.call('SET', KEYS[2], '1', 'NX') then return -1 end return redis.call('INCRBY', KEYS[1], ARGV[1])")
	m := switchedWith(t, pay, "1ms", "SET op:paid:1 1", "SET op:sms:1 1 EX 3600")
	m.killMover()
	m.says("debit alice 5.00 --id op:sms:2", 0)
	m.says(m.leaving("usd"), 0, "back: Redis serves")
	m.answers("DECRBY b:alice 500", "4500")
	m.startMover()
	m.listed(map[string]string{"op:sms:2": "expired"})
	m.answers("GET b:alice", "4500")
}

// The script for debits builds keys that the script for payments could get too.
func TestAPaymentDoesNotExpireLikeADebit(t *testing.T) {
	t.Parallel()
	const script = "if not redis.call('SET', %s, '1', 'NX'%s) then return -1 end return redis.call('%s', KEYS[1], ARGV[1])"
	use := declare(scripts.Debit, "'op:' .. ARGV[2]", fmt.Sprintf(script, "'op:' .. ARGV[2]", ", 'EX', 86400", "DECRBY"))
	pay := declare(scripts.Credit, "KEYS[2]", fmt.Sprintf(script, "KEYS[2]", "", "INCRBY"))
	m := switchedWith(t, use+pay, "0 --accept ids", "SET op:payment-1 1", "SET op:debit-1 1 EX 86400")
	m.says("credit alice 1.00 --id op:payment-2", 0)
	m.says("debit alice 1.00 --id op:debit-2", 0)
	m.says("redis move back", 0, "back:")
	m.lastsADay("op:payment-2", false)
	m.lastsADay("op:debit-2", true)
}

// By its name, u:alice:paid could hold a balance too.
func TestOnlyABalancesHashKeepsItsExpiry(t *testing.T) {
	t.Parallel()
	m := followingWith(t, "", "--keys 'u:{account} credit' --ids 'u:*'",
		"HSET u:alice credit 5000 op-1 1", "EXPIRE u:alice 86400", "HSET u:alice:paid p1 1", "EXPIRE u:alice:paid 3600")
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit alice 1.00 --id u:alice:op-2", 0)
	m.says("credit alice 1.00 --id u:alice:paid:p2", 0)
	m.says("redis move back", 0, "back:")
	m.answers("HGET u:alice op-2", "1")
	m.lastsADay("u:alice", true)
	m.answers("HGET u:alice:paid p2", "1")
	m.lastsADay("u:alice:paid", false)
}
