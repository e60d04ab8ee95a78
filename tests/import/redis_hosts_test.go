package importtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/migrate/scriptcheck"
)

// paymentScript credits each payment once, and never refuses one.
const paymentScript = `if not redis.call('SET', KEYS[2], 1, 'NX', 'EX', 2592000) then return -1 end
return redis.call('INCRBY', KEYS[1], ARGV[1])`

// startWithDraft starts a member that has the draft of paymentScript, and returns a function that
// sends it a payment. The operator's folder has the draft too.
func startWithDraft(t *testing.T, keys string) (m *move, pay func(key, id string) string) {
	t.Helper()
	draft, err := scriptcheck.Draft(t.Context(), scripts.Hash(paymentScript), paymentScript)
	if err != nil {
		t.Fatal(err)
	}
	declarations := filepath.Join(t.TempDir(), "scripts.toml")
	if err := os.WriteFile(declarations, []byte(strings.Replace(draft, `unknown = "?"`, `unknown = "-2"`, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	c := startDevWith(t, []string{"BALLAST_REDIS_KEYS=" + keys, "BALLAST_REDIS_SCRIPTS=" + declarations}, oneNode)
	m = newMove(t, c, 0)
	m.check(os.Symlink(declarations, filepath.Join(m.dir, "scripts.toml")))
	m.says("ledger create usd --asset USD --scale 2", 0)
	return m, func(key, id string) string {
		conn, err := resptest.Dial(t.Context(), fmt.Sprintf("127.0.0.1:%d", c.port+41))
		m.check(err)
		defer conn.Close()
		answer, err := conn.Do("EVAL", paymentScript, "2", key, id, "5000")
		m.check(err)
		return answer
	}
}

// The test types the guide against a Redis Cluster. The balances arrive as opening balances, and a
// payment that the cluster has credited is not credited again.
func TestImportFromRedisCluster(t *testing.T) {
	t.Parallel()
	const customers = 100
	cluster := redistest.StartCluster(t, 3)
	m, pay := startWithDraft(t, "balance:{{account}}")
	for i := range customers {
		cluster.Do(t, fmt.Sprintf("SET balance:{c%d} %d", i, 100*i))
	}
	block := m.reference(regexp.MustCompile("(?ms)^```sh\n(ballast import redis.*?)^```"))
	var out string
	for line := range strings.Lines(strings.NewReplacer("old:6379", cluster[2].Address, "\\\n", "").Replace(block)) {
		if strings.HasPrefix(line, "#") { // the last payments before the writers stop
			for i := range customers / 5 {
				cluster.Do(t, fmt.Sprintf("SET paid:{c%d}:1 1", i), fmt.Sprintf("INCRBY balance:{c%d} 5000", i))
			}
			continue
		}
		out = m.says(strings.TrimPrefix(line, "ballast "), 0)
		t.Logf("$ %s%s", line, out)
	}
	if !strings.Contains(out, "100 accounts of usd compared") || !strings.Contains(out, "all agree") {
		t.Fatalf("the comparison: %s", out)
	}
	for i := range customers / 5 {
		if answer := pay(fmt.Sprintf("balance:{c%d}", i), fmt.Sprintf("paid:{c%d}:1", i)); answer != "-1" {
			t.Errorf("the repeated payment of c%d: %s", i, answer)
		}
		m.has(fmt.Sprint("c", i), int64(100*i+5000))
	}
	if answer := pay("balance:{c0}", "paid:{c0}:2"); answer != "10000" {
		t.Errorf("a new payment: %s", answer)
	}
	opening, other := int64(0), int64(0)
	for i := range customers {
		for e, err := range m.client.Statement(t.Context(), fmt.Sprint("c", i), 0) {
			m.check(err)
			if e.GetOpeningBalance() {
				opening += e.GetAmount()
			} else {
				other += e.GetAmount()
			}
		}
	}
	if opening != 495_000+100_000 || other != 5000 {
		t.Errorf("%d came as opening balances, and %d otherwise", opening, other)
	}
}

// The mover follows a host that tracks only over RESP3 and forbids CONFIG. It leaves excluded keys
// alone. A payment that came during the standby is credited when it is repeated.
func TestMoveOverRESP3WithAnEarlyPayment(t *testing.T) {
	t.Parallel()
	m, pay := startWithDraft(t, "balance:{account}")
	m.primary.Do(t, "ACL SETUSER mover on >secret ~* +@all -config -subscribe -client|id", "MSET balance:alice 0 balance:total 0 paid:1 1")
	m.command = "ballast redis move run --connect redis://mover:secret@" + m.primary.Address +
		" --match 'balance:*' --exclude balance:total --minor-units --ledger usd --no-fence --scripts scripts.toml --ids 'paid:*'"
	m.startMover()
	m.says("redis move status --wait", 0, "1 balance")
	m.primary.Do(t, "INCRBY balance:alice 700", "INCRBY balance:total 700")
	m.says("redis move status --wait", 0, "0 differences")
	if answer := pay("balance:alice", "paid:44"); !strings.Contains(answer, "standby") {
		t.Fatalf("before the switch: %s", answer)
	}
	m.has("alice", 700)
	m.says("redis move switch --claim-time 0", 0, "go:")
	if first, second := pay("balance:alice", "paid:44"), pay("balance:alice", "paid:44"); first != "5700" || second != "-1" {
		t.Errorf("after the switch: %s, then %s", first, second)
	}
	m.says("balance total", 1, "no account")
}
