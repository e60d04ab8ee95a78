package importtest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/testing/relay"
)

// Three scripts get the keys of their ids from the program. --ids forgets one pattern at a time.
func TestMoveNamesAForgottenPattern(t *testing.T) {
	t.Parallel()
	const inHash = `if redis.call('HSETNX', KEYS[2], ARGV[2], 1) == 0 then return -1 end
return redis.call('INCRBY', KEYS[1], ARGV[1])`
	const twin = paymentScript + " -- bonuses"
	m := newMove(t, startDev(t, oneNode), 0)
	var text string
	for source, id := range map[string]string{paymentScript: "KEYS[2]", twin: "KEYS[2]", inHash: "KEYS[2] .. ':' .. ARGV[2]"} {
		text += fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\nid = %q\ndo = 'credit'\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\n"+
			"applied = 'balance'\nunknown = 'nil'\n", scripts.Hash(source), source, id)
	}
	m.check(os.WriteFile(filepath.Join(m.dir, "scripts.toml"), []byte(text), 0o600))
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.command = "ballast redis move run --keys 'b:{account}' --ledger usd --no-fence --scripts scripts.toml --connect redis://" +
		m.primary.Address
	m.primary.Do(t, "MSET b:alice 5000 paid:1 1 bonus:1 1 session:1 x", "HSET transfers:alice tr_1 1")

	m.follow("--ids 'paid:*,bonus:*'")
	m.says("redis move switch", 1, "script "+scripts.Hash(inHash)[:8]+" keeps no id as hash fields", "--accept ids")
	m.follow("--ids 'paid:*,transfers:*'")
	m.says("redis move switch", 1, `other keys such as "bonus:1", "session:1"`, "--accept ids")
	m.command += " --exclude 'session:*'"
	m.follow("--ids 'paid:*,bonus:*,transfers:*'")
	m.says("redis move switch --dry-run", 0, "ids ok the pattern 'transfers:*' has 1 id as hash fields, like those of script")
	m.doubtsAre("switch --claim-time 0")

	m.says("credit alice 1.00 --id transfers:alice:tr_2", 0)
	m.says("credit alice 1.00 --id paid:alice:2", 0)
	m.says("redis move back", 0, "back:")
	m.answers("HGET transfers:alice tr_2", "1")
	m.answers("GET paid:alice:2", "1")
	m.answers("EXISTS transfers:alice:tr_2 paid:alice", "0")

	m.primary.Do(t, "SET claimed:1 1")
	m.follow("--ids 'paid:*,bonus:*,transfers:*,claimed:*'")
	m.primary.Do(t, "DEL claimed:1")
	m.doubtsAre("switch --claim-time 0", "claimed:1 released")
}

// A counter of 1 has the same value as the script's ids.
func TestMoveTakesNoExcludedCounterForAnID(t *testing.T) {
	t.Parallel()
	m, _ := startWithDraft(t, "b:{account}")
	m.primary.Do(t, "MSET b:alice 5000 paid:1 1 b:paid:2 1", "SET rl:alice 1 EX 3600")
	m.command = "ballast redis move run --keys 'b:{account}' --exclude 'b:paid:*' --ledger usd --no-fence --scripts scripts.toml " +
		"--connect redis://" + m.primary.Address
	m.follow("--ids 'paid:*,b:paid:*'")
	m.says("redis move switch --dry-run", 1, `such as "rl:alice"`, "--exclude")
	for _, ids := range []string{"--ids 'paid:*,b:paid:*'", ""} {
		m.follow(ids, "--exclude 'rl:*'")
		out := m.says("redis move switch --dry-run", 0, "keeps 2 ids")
		if strings.Contains(out, `"rl:alice". If they remember`) {
			t.Error(out)
		}
	}
}

// Without the fence, writes have stopped before the switch begins.
func TestMoveScansExcludedKeysOnlyBeforeTheStop(t *testing.T) {
	t.Parallel()
	m := newMove(t, startDevWith(t, nil, oneNode), 0)
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.primary.Do(t, "MSET b:alice 5000 session:1 x")
	m.command = "ballast redis move run --keys 'b:{account}' --ledger usd --no-fence --connect redis://" + m.primary.Address
	m.follow("--exclude 'session:*'")
	m.says("redis move switch --dry-run", 0)
	m.primary.Do(t, "CONFIG RESETSTAT")
	m.says("redis move switch", 0, "go:")
	if stats := m.ask(m.primary, "INFO commandstats"); !strings.Contains(stats, "cmdstat_scan:calls=1,") {
		t.Errorf("want only the scan that ends at the first other key:\n%s", stats)
	}
}

// A service charges finished calls, so Redis has balances below 0. The test follows the advice.
func TestMoveSaysHowToChargeBelowZero(t *testing.T) {
	t.Parallel()
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=b:{account}", "BALLAST_REDIS_PLAIN_WRITES=all"}, oneNode)
	m := newMove(t, c, 0)
	m.says("ledger create usd --asset USD --scale 2", 0)
	m.primary.Do(t, "MSET b:ann 100 b:bob 100")
	m.command = "ballast redis move run --keys 'b:{account}' --ledger usd --connect redis://" + m.primary.Address
	m.follow()
	m.says("redis move switch --dry-run", 0, "allows changes without an id", "Nothing is in the way")
	m.answers("DECRBY b:bob 250", "-150")
	out := m.says("redis move switch --dry-run", 0, "clients warning 1 balance is below 0", `"bob"`, "refuses a plain DECRBY")
	_, advice, _ := strings.Cut(out, "ballast ledger set")
	advice, _, _ = strings.Cut(advice, "AMOUNT")
	m.says("ledger set"+advice+"5.00", 0)
	m.primary.Do(t, "SET b:cy 0")
	m.says("redis move switch", 0, "go:")
	for account, want := range map[string]int64{"ann": -150, "bob": -400, "cy": -250} {
		m.says("debit "+account+" 2.50 --overrun", 0)
		m.has(account, want)
	}
}

func moveWithWarnings(m *move) {
	m.primary.Do(m.t, "SELECT 2", "SET b:wim 2000", "ACL SETUSER mover on >sesame ~* &* +@all -eval")
	_, err := m.dial(m.primary.Address).Do("CLIENT", "TRACKING", "ON")
	m.check(err)
	m.follow("--connect redis://mover:sesame@" + m.primary.Address + "/2")
	m.says("redis move switch", 1, "the mover could not keep Redis current")
	m.primary.Do(m.t, "ACL SETUSER mover +eval -hincrby")
	m.says("redis move switch", 1, "may not run HINCRBY")
	m.primary.Do(m.t, "ACL SETUSER mover +hincrby")
	m.says("redis move 'switch' --dry-run", 1, "recharge blocks the old auto-recharge must be stopped")
	m.says("redis move 'switch'", 1, "Redis serves", "--recharge-stopped")
	out := m.says("redis move switch --dry-run", 0, "balances ok 1 balance compared",
		"clients warning programs use database 2", "1 other connection uses CLIENT TRACKING", "would go ahead, despite 3 warnings")
	if strings.Contains(out, "Nothing is in the way") {
		m.t.Error(out)
	}
	m.primary.Do(m.t, "SELECT 2", "MSET b:wim x session 1")
	m.says("redis move switch --dry-run", 1, "balances blocks 1 account differs", "writers blocks the switch makes Redis refuse",
		"clients warning")
	m.says("redis move switch --dry-run --accept other-keys,ids", 1, "writers accepted the switch makes Redis refuse")
}

// shards returns an address in front of the primary that refuses scripts with several keys, as a
// sharded database does.
func (m *move) shards() string {
	m.t.Cleanup(m.killMover)
	serve := func(caller, server net.Conn) {
		var answering sync.WaitGroup
		defer answering.Wait()
		defer caller.Close()
		defer server.Close()
		answering.Go(func() {
			for answers := bufio.NewReader(server); ; {
				line, err := answers.ReadString('\n')
				if strings.HasPrefix(line, "-ERR unknown command 'CROSSSLOT'") {
					line = "-CROSSSLOT Keys in request don't hash to the same slot\r\n"
				}
				if _, lost := io.WriteString(caller, line); err != nil || lost != nil {
					return
				}
			}
		})
		for in, out := redis.NewConn(caller, 0, 0), redis.NewConn(server, 0, 0); ; {
			words, err := redis.Strings(in.Receive())
			if err != nil {
				return
			}
			if words[0] == "EVAL" && words[2] != "1" {
				words = []string{"CROSSSLOT"}
			}
			if out.Send(words[0], redis.Args{}.AddFlat(words[1:])...) != nil || out.Flush() != nil {
				return
			}
		}
	}
	return relay.Start(m.t, relay.To("tcp", m.primary.Address), serve).String()
}

func moveBackToShards(m *move) {
	m.primary.Do(m.t, "MSET b:sha 1000 b:shi 1000 shard:1 1")
	m.follow("--no-fence --ids 'shard:*' --connect redis://" + m.shards())
	m.says("redis move switch --claim-time 1ms", 0, "go:", "the database is sharded")
	m.says("transfer sha shi 1.00 --id shard:2", 0)
	m.says(m.leaving("sharded")+" --accept copy", 1, "Going back needs Ballast")
	m.says("redis move back", 0, "back:")
	m.answers("MGET b:sha b:shi shard:2", "[900 1100 1]")
	m.agrees()
}
