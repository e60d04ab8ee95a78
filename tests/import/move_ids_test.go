package importtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client/amount"
)

// The scripts of a shop. Payments are remembered in keys that expire, and charges in one set.
const (
	payScript = `if not redis.call('SET', KEYS[2], 1, 'NX', 'EX', 2592000) then return -1 end
return redis.call('INCRBY', KEYS[1], ARGV[1])`
	chargeScript = `if redis.call('SISMEMBER', 'charged', ARGV[2]) == 1 then return -1 end
if tonumber(redis.call('GET', KEYS[1]) or 0) < tonumber(ARGV[1]) then return -2 end
redis.call('SADD', 'charged', ARGV[2])
return redis.call('DECRBY', KEYS[1], ARGV[1])`
	repeated = -1
)

// shop is a move whose program calls the same scripts on both sides.
type shop struct {
	*move
	cluster      *devCluster
	declarations string // the file that declares its scripts
}

// newShop drafts the declarations, and starts a member with them.
func newShop(t *testing.T) *shop { return newShopWith(t, 0, oneNode) }

// newShopWith takes the number of Redis's replicas, and the flags of ballast dev.
func newShopWith(t *testing.T, replicas int, flags ...string) *shop {
	t.Helper()
	dir := t.TempDir()
	declarations := filepath.Join(dir, "scripts.toml")
	var text string
	for _, script := range []struct{ source, rest string }{
		{payScript, "do = 'credit'\nid = 'KEYS[2]'"},
		{chargeScript, "do = 'debit'\nid = \"'charged:' .. ARGV[2]\"\ninsufficient = '-2'"},
	} {
		text += fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\n%s\nkey = 'KEYS[1]'\namount = 'ARGV[1]'\nretry_refused = true\n"+
			"applied = 'balance'\nrepeated = '-1'\nunknown = '-2'\n", redis.NewScript(0, script.source).Hash(), script.source, script.rest)
	}
	if err := os.WriteFile(declarations, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=credit:{account}", "BALLAST_REDIS_SCRIPTS=" + declarations}, flags...)
	s := &shop{move: newMove(t, c, replicas), cluster: c, declarations: declarations}
	s.says("ledger create usd --asset USD --scale 2", 0)
	s.command = "ballast redis move run --match 'credit:*' --minor-units --ledger usd --connect redis://" + s.primary.Address
	return s
}

// delivery is a payment, or a charge if its amount is negative.
type delivery struct {
	account, id string
	units       int64
}

func (d delivery) to(conn redis.Conn) (int64, error) {
	if d.units < 0 {
		return redis.Int64(conn.Do("EVAL", chargeScript, 1, "credit:"+d.account, -d.units, d.id))
	}
	return redis.Int64(conn.Do("EVAL", payScript, 2, "credit:"+d.account, "paid:"+d.id, d.units))
}

func (s *shop) delivers(d delivery, conn redis.Conn, want int64) {
	s.t.Helper()
	if got, err := d.to(conn); err != nil || got != want {
		s.t.Fatalf("%v: %d, want %d: %v", d, got, want, err)
	}
}

var earnedLine = regexp.MustCompile(`\searned +(\S+)`)

func (m *move) hasEarned(ledger string, units int64) {
	m.t.Helper()
	out := m.says("report --revenue --from 2001-01-01 --until 2099-01-01 --ledger "+ledger, 0)
	if found := earnedLine.FindStringSubmatch(out); found == nil || found[1] != amount.Format(units, 2) {
		m.t.Fatalf("want %s earned:\n%s", amount.Format(units, 2), out)
	}
}

// The mover gets the declarations from its environment, and no pattern for the keys of the ids.
func TestMoveBringsIDs(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	old, door := s.dial(s.primary.Address), s.dial(s.door)
	before := delivery{"alice", "before", 100}
	early := delivery{"alice", "early", 20}
	late := delivery{"alice", "late", 3}
	s.primary.Do(t, "SET session:secret x")
	s.delivers(before, old, 100)
	s.follow()
	if _, err := early.to(door); err == nil {
		t.Fatal("the standby has taken a payment")
	}
	s.delivers(early, old, 120)
	s.says("redis move rehearse", 0)
	s.delivers(delivery{"alice", "rehearsed", 7}, door, 127)
	s.says("redis move rehearse --end", 0)
	s.says("redis move accept "+s.code(), 0)
	s.hasEarned("usd", 0)
	s.says("redis move switch --accept other-keys", 1, `such as "session:secret". If they remember`,
		"keeps no id as set members ('charged', ARGV[2])", "--accept ids")
	s.says("redis move switch --accept other-keys,ids --claim-time 0", 0, "go:", `every other key that holds "1" counts as an id`)
	s.delivers(before, door, repeated)
	s.delivers(early, door, repeated)
	s.delivers(late, door, 123)
	s.says("credit alice 1.00 --id paid:before", 1, "applied in another system")
	s.says("operation get paid:before", 0, "applied_elsewhere")
	s.says("operation get session:secret", 1)
	s.says("credit alice 1.00", 0)

	s.killMover()
	s.check(os.RemoveAll(filepath.Join(s.dir, "redis-move")))
	s.follow()
	s.says("redis move back", 0, "back:")
	s.delivers(late, old, repeated)
	s.answers("GET credit:alice", "223")
	s.answers("DBSIZE", "7") // the session, the balance, the mover's two keys, and three ids
	if left, err := redis.Int64(old.Do("TTL", "paid:late")); err != nil || left < 2_590_000 || left > 2_592_000 {
		t.Errorf("the marker expires in %d s: %v", left, err)
	}

	s.env = append(s.env, "BALLAST_REDIS_SCRIPTS=")
	s.follow()
	s.says("redis move switch --dry-run --accept other-keys", 1, "without --scripts and --ids")
	s.says("redis move switch --dry-run --accept other-keys,ids", 0, "a repeated payment is credited twice")
	s.follow("--scripts", s.declarations, "--ids 'paid:*'")
	s.says("redis move switch --accept other-keys", 1, "--ids leaves out their keys, 'charged'", "--accept ids")
	s.follow("--ids 'payed:*'")
	s.says("redis move switch --dry-run --accept other-keys", 1, "the pattern 'payed:*' has no id")
}

// A program pays and charges without a pause, and turns to the other side when it is refused. After
// each handover, a fifth of all earlier deliveries come again.
func TestMovePaysNobodyTwice(t *testing.T) {
	t.Parallel()
	const accounts = 20
	const opening = 1_000_000
	const perRound = 100
	s := newShop(t)
	balances := map[string]int64{}
	for i := range accounts {
		balances[fmt.Sprint("c", i)] = opening
		s.primary.Do(t, fmt.Sprint("SET credit:c", i, " ", opening))
	}
	var mu sync.Mutex // guards the program's records
	var done []delivery
	var earned int64
	stop := make(chan struct{})
	sides := [2]redis.Conn{s.dial(s.primary.Address), s.dial(s.door)}
	var program sync.WaitGroup
	program.Go(func() {
		for side, n := 0, 0; ; {
			select {
			case <-stop:
				return
			case <-time.After(2 * time.Millisecond):
			}
			d := delivery{fmt.Sprint("c", n%accounts), fmt.Sprint("n:", n), int64(n%97+1) * int64(1-2*(n%2))}
			switch answer, err := d.to(sides[side]); {
			case err != nil && (strings.Contains(err.Error(), "NOREPLICAS") || strings.Contains(err.Error(), "standby")):
				side = 1 - side
				continue
			case err != nil || answer < 0:
				t.Errorf("%v: %d, %v", d, answer, err)
				return
			}
			mu.Lock()
			done, n = append(done, d), n+1
			balances[d.account] += d.units
			earned += int64(side) * max(0, -d.units)
			mu.Unlock()
		}
	})
	stopProgram := sync.OnceFunc(func() {
		close(stop)
		program.Wait()
	})
	defer stopProgram()
	soFar := func() []delivery {
		mu.Lock()
		defer mu.Unlock()
		return done
	}
	awaitRound := func() {
		before := len(soFar())
		s.until("deliveries", func() bool { return t.Failed() || len(soFar()) >= before+perRound })
	}

	flags := []string{s.allow("following|the fence|writing|ids"), "--ids 'paid:*,charged'"}
	s.follow(flags...)
	const there = "switch --claim-time 0"
	again := 0
	for i, handover := range []struct{ step, to string }{{there, s.door}, {"back", s.primary.Address}, {there, s.door}} {
		s.startMover(flags...)
		awaitRound()
		t.Log(s.says("redis move "+handover.step, 0, "Writes stopped"))
		conn, all := s.dial(handover.to), soFar()
		for n, d := range all {
			if n%5 == i || n >= len(all)-perRound { // and all that were close to the stop
				s.delivers(d, conn, repeated)
				again++
			}
		}
	}
	awaitRound()
	stopProgram()
	for account, units := range balances {
		s.has(account, units)
	}
	s.hasEarned("usd", earned)
	s.says("redis move finish", 0, "finished:")
	t.Logf("%d payments and charges, %d delivered again; revenue %s, as charged in Ballast", len(done), again, amount.Format(earned, 2))
}
