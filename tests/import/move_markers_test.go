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
	var declarations string
	for do, source := range map[string]string{
		"do = 'credit'":                      fmt.Sprintf(script, "paid", "", "INCRBY"),
		"do = 'debit'\ninsufficient = 'nil'": fmt.Sprintf(script, "used", ", 'EX', 86400", "DECRBY"),
	} {
		declarations += fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\nid = 'KEYS[2]'\n%s\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\n"+
			"applied = 'balance'\nunknown = 'nil'\n", scripts.Hash(source), source, do)
	}
	for claimTime, expires := range map[string]bool{"0": true, "1ms": false} {
		t.Run("claim time "+claimTime, func(t *testing.T) {
			t.Parallel()
			m := newMove(t, startDev(t, oneNode), 0)
			m.check(os.WriteFile(filepath.Join(m.dir, "scripts.toml"), []byte(declarations), 0o600))
			m.says("ledger create usd --asset USD --scale 2", 0)
			m.command = "ballast redis move run --keys 'b:{account}' --ledger usd --scripts scripts.toml --ids 'op:*' --connect redis://" +
				m.primary.Address
			m.primary.Do(t, "MSET b:alice 5000 op:1 paid", "SET op:2 used EX 86400")
			m.follow()
			m.says("redis move switch --claim-time "+claimTime, 0, "go:")
			m.killMover() // the next one must know what the switch was told
			m.says("credit alice 1.00 --id op:payment", 0)
			m.says("debit alice 1.00 --id op:debit", 0)
			m.follow()
			m.says("redis move back", 0, "back:")
			m.answers("GET op:payment", "paid")
			m.answers("TTL op:payment", "-1")
			m.answers("GET op:debit", "used")
			if left, err := redis.Int64(m.dial(m.primary.Address).Do("TTL", "op:debit")); err != nil || (left > 86_000) != expires {
				t.Errorf("the debit's id expires in %d s: %v", left, err)
			}
		})
	}
}

// A script keeps the ids of debits in sets that expire. A program claims the ids of payments in
// other sets, which must stay.
func TestASetOfClaimsDoesNotExpireLikeAScriptsSet(t *testing.T) {
	t.Parallel()
	const source = "if redis.call('SADD', KEYS[2], ARGV[2]) == 0 then return -1 end redis.call('EXPIRE', KEYS[2], 86400) " +
		"return redis.call('DECRBY', KEYS[1], ARGV[1])"
	declaration := fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\nid = %q\ndo = 'debit'\ninsufficient = 'nil'\nkey = 'KEYS[1]'\n"+
		"amount = 'ARGV[1]'\napplied = 'balance'\nunknown = 'nil'\n", scripts.Hash(source), source, "KEYS[2] .. ':' .. ARGV[2]")
	m := newMove(t, startDev(t, oneNode), 0)
	m.check(os.WriteFile(filepath.Join(m.dir, "scripts.toml"), []byte(declaration), 0o600))
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.command = "ballast redis move run --keys 'b:{account}' --ledger usd --scripts scripts.toml --ids 'op:*' --connect redis://" +
		m.primary.Address
	m.primary.Do(t, "SET b:alice 5000", "SADD op:used 1", "EXPIRE op:used 3600")
	m.follow()
	m.says("redis move switch --claim-time 1ms", 0, "go:")
	m.says("credit alice 1.00 --id op:paid:17", 0)
	m.says("debit alice 1.00 --id op:used:2", 0)
	m.says("charge alice 1.00 --id op:charged:3", 0)
	m.says("redis move back", 0, "back:")
	m.answers("SISMEMBER op:paid 17", "1")
	m.answers("TTL op:paid", "-1")
	m.answers("TTL op:charged", "-1")
	if left, err := redis.Int64(m.dial(m.primary.Address).Do("TTL", "op:used")); err != nil || left < 86_000 {
		t.Errorf("the script would have renewed its set, but the set expires in %d s: %v", left, err)
	}
}
