package importtest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/gomodule/redigo/redis"
)

const (
	// buildingDebit builds the key of its id, and gettingDebit gets that key from the program.
	buildingDebit = `if not redis.call('SET', 'req:' .. ARGV[2], 1, 'NX', 'EX', 86400) then return -1 end
return redis.call('DECRBY', KEYS[1], ARGV[1])`
	gettingDebit = `if not redis.call('SET', KEYS[2], 1, 'NX', 'EX', 86400) then return -1 end
return redis.call('DECRBY', KEYS[1], ARGV[1])`
)

// wallets is a move whose program debits with a script, and claims the ids of payments.
type wallets struct {
	*move
	web string
}

func newWallets(t *testing.T, script string) *wallets {
	t.Helper()
	id := "'req:' .. ARGV[2]"
	if script == gettingDebit {
		id = "KEYS[2]"
	}
	declarations := writeFile(t, fmt.Sprintf("[[script]]\nsha1 = %q\nsource = %q\nid = %q\ndo = 'debit'\n"+
		"key = 'KEYS[1]'\namount = 'ARGV[1]'\napplied = 'balance'\nrepeated = '-1'\nunknown = '-2'\ninsufficient = '-2'\n",
		redis.NewScript(0, script).Hash(), script, id))
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=wallet:{account}", "BALLAST_REDIS_SCRIPTS=" + declarations}, oneNode)
	w := &wallets{newMove(t, c, 0), fmt.Sprint("http://127.0.0.1:", c.port+31)}
	w.says("ledger create usd --asset USD --scale 2", 0)
	w.command = "ballast redis move run --match 'wallet:*' --minor-units --ledger usd --ids 'paid:*,req:*' --connect redis://" +
		w.primary.Address
	w.primary.Do(t, "MSET wallet:alice 0 paid:old 1", "SET req:old 1 EX 86400")
	w.follow()
	return w
}

// pays credits 1 through the Redis door, and checks a part of the answer.
func (w *wallets) pays(id, want string) string {
	w.t.Helper()
	reply, err := w.dial(w.door).Do("INCRBY", "wallet:alice?id="+id, 1)
	got := fmt.Sprint("balance ", reply, ": ", err)
	if !strings.Contains(got, want) {
		w.t.Fatalf("%s: %s, want %q", id, got, want)
	}
	return got
}

// paysInTransaction is like pays, with MULTI.
func (w *wallets) paysInTransaction(id string) string {
	conn := w.dial(w.door)
	w.check(conn.Send("MULTI"))
	w.check(conn.Send("INCRBY", "wallet:alice?id="+id, 1))
	return fmt.Sprint(conn.Do("EXEC"))
}

func (m *move) list(file string) string {
	m.t.Helper()
	text, err := os.ReadFile(filepath.Join(m.dir, "redis-move", file))
	m.check(err)
	return string(text)
}

func TestMoveBooksOrListsWhatTheStandbyRefused(t *testing.T) {
	t.Parallel()
	w := newWallets(t, buildingDebit)
	w.says("redis move switch --claim-time 1ms", 0, "go:")
	w.says("redis move back", 0, "back:")
	for _, id := range []string{"paid:early", "paid:both", "foreign:1"} {
		w.pays(id, "is on standby")
	}
	w.paysInTransaction("paid:multi")
	w.says("credit alice 0.01 --id paid:typed", 1, "is on standby")
	w.primary.Do(t, "SET paid:both 1 NX", "INCRBY wallet:alice 1")
	w.says("redis move rehearse", 0)
	w.pays("paid:early", "was on standby") // the rehearsal would use the id up
	w.says("redis move rehearse --end", 0)

	w.says("redis move switch --claim-time 1ms", 0, "4 payments were refused on standby", "foreign:1 (standby)", "under another id")
	for _, id := range []string{"paid:typed", "paid:multi"} {
		w.says("credit alice 0.02 --retry-refused --id "+id, 1, "Keep the id")
	}
	for range 2 {
		w.pays("paid:early", "balance 2:")
		w.paysInTransaction("paid:multi")
		w.pays("paid:both", "already applied")
		w.pays("foreign:1", "send it with attempt 2")
		w.says("credit alice 0.01 --id paid:typed", 1, "was on standby", "--retry-refused")
	}
	w.has("alice", 3)
	w.says("credit alice 0.01 --retry-refused --id foreign:1", 0)
	w.pays("foreign:1", "balance 4:")
	w.follow()
	w.says("redis move finish", 0, "1 payment was refused on standby")
	if got := w.list("refused.csv"); !strings.Contains(got, "paid:typed,standby,") || strings.Count(got, "\n") != 2 {
		t.Error(got)
	}
	w.pays("paid:typed", "balance 5:") // no mover runs
}

func TestEveryDoorCallsAMovedIDARepeat(t *testing.T) {
	t.Parallel()
	w := newWallets(t, buildingDebit)
	w.says("redis move switch --claim-time 1ms", 0, "go:")
	payment := strings.NewReader(`{"account":"alice","amount":"1"}`)
	request, err := http.NewRequestWithContext(t.Context(), "POST", w.web+"/v1/credits", payment)
	w.check(err)
	request.Header = http.Header{"Idempotency-Key": {"paid:old"}, "Content-Type": {"application/json"}, "Connection": {"close"}}
	response, err := http.DefaultClient.Do(request)
	w.check(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	w.check(err)
	for _, answer := range []string{
		string(body), w.pays("paid:old", "CONFLICT"), w.paysInTransaction("paid:old"), w.says("credit alice 1.00 --id paid:old", 1),
		w.says("import --ledger usd "+writeFile(t, "id,account,kind,amount\npaid:old,alice,credit,1.00\n"), 1),
	} {
		answer = strings.Join(strings.Fields(answer), " ")
		advisesID := strings.Contains(answer, "a new") || strings.Contains(answer, "another id")
		if advisesID || !strings.Contains(answer, "already applied in another system") {
			t.Error(answer)
		}
	}
	w.has("alice", 0)
}

// Debits and claims go on until the fence stops them.
func TestMoveListsClaimsAndNoDebits(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{"built": buildingDebit, "passed": gettingDebit} {
		t.Run(name, func(t *testing.T) {
			w := newWallets(t, script)
			conn, n := w.dial(w.primary.Address), 0
			w.primary.Do(t, "SET wallet:alice 1000000")
			var switching sync.WaitGroup
			switching.Go(func() { w.typed("ballast redis move switch --claim-time 2s") })
			w.until("the fence", func() bool {
				n++
				_, err := conn.Do("EVAL", script, 2, "wallet:alice", fmt.Sprint("req:", n), 1, n)
				return err != nil || w.ask(w.primary, fmt.Sprint("SET paid:", n, " 1 NX")) != "OK"
			})
			switching.Wait()
			last := fmt.Sprint("paid:", n-1, ",recent,")
			if got := w.list("in-doubt.csv"); !strings.Contains(got, last) || strings.Contains(got, "req:") {
				t.Fatalf("want %s and no debit:\n%s", last, got)
			}
			out := w.says("redis move status", 0, "in doubt: see redis-move/in-doubt.csv") + w.says("redis move back", 0, "earlier.csv")
			if strings.Contains(out, "settled:") {
				t.Errorf("want only counts:\n%s", out)
			}
			w.doubtsAre("switch --claim-time 1ms")
			if got := w.list("earlier.csv"); !strings.Contains(got, last) {
				t.Errorf("want %s:\n%s", last, got)
			}
		})
	}
}

// The script's keys never expire, so a key with a lifetime is a claim.
func TestMoveListsClaimsAmongTheKeysThatADebitBuilds(t *testing.T) {
	t.Parallel()
	script := strings.Replace(buildingDebit, ", 'EX', 86400", "", 1)
	w := newWallets(t, script)
	w.primary.Do(t, "SET wallet:alice 1000000", "SET req:released pending NX EX 86400")
	w.says("redis move status --wait", 0)
	w.primary.Do(t, "DEL req:released")
	conn, n := w.dial(w.primary.Address), 0
	var switching sync.WaitGroup
	switching.Go(func() { w.typed("ballast redis move switch --claim-time 2s") })
	w.until("the fence", func() bool {
		n++
		_, err := conn.Do("EVAL", script, 1, "wallet:alice", 1, fmt.Sprint("debit", n))
		return err != nil || w.ask(w.primary, fmt.Sprint("SET req:", n, " 1 NX EX 86400")) != "OK"
	})
	switching.Wait()
	for _, want := range []string{fmt.Sprint("req:", n-1, ",recent,"), "req:released,released,"} {
		if got := w.list("in-doubt.csv"); !strings.Contains(got, want) || strings.Contains(got, "debit") {
			t.Errorf("want %s and no debit:\n%s", want, got)
		}
	}
}
