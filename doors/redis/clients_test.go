package redis_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/relay"
)

// forgetful is an address in front of a member that loses the first answer to every command with
// "lost" in it: the command is done, and the connection ends.
func forgetful(t *testing.T, member string) (address string) {
	t.Helper()
	var mu sync.Mutex
	lost := map[string]bool{}
	first := func(command string) bool {
		mu.Lock()
		defer mu.Unlock()
		again := lost[command]
		lost[command] = true
		return !again
	}
	serve := func(caller, server net.Conn) {
		defer caller.Close()
		defer server.Close()
		buffer := make([]byte, 64<<10)
		for { // a client sends a command and waits for its answer
			n, err := caller.Read(buffer)
			if err != nil {
				return
			}
			lose := bytes.Contains(buffer[:n], []byte("lost")) && first(string(buffer[:n]))
			if _, err := server.Write(buffer[:n]); err != nil {
				return
			}
			if n, err = server.Read(buffer); err != nil || lose {
				return
			}
			if _, err := caller.Write(buffer[:n]); err != nil {
				return
			}
		}
	}
	return relay.Start(t, relay.To("tcp", member), serve).String()
}

func TestRedisPy(t *testing.T) {
	long.Test(t)
	const python = "/usr/bin/python3" // where Debian's packages go, whatever is first in PATH
	if out, err := exec.CommandContext(t.Context(), python, "-c", "import redis").CombinedOutput(); err != nil {
		t.Skipf("redis-py is not installed (Debian: python3-redis): %v %s", err, out)
	}
	s := open(t, nil)
	for script, address := range map[string]string{"testdata/pay.py": forgetful(t, s.address), "testdata/sentinel.py": s.address} {
		if out, err := exec.CommandContext(t.Context(), python, script, address).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", script, err, out)
		}
	}
}

// phpredis cannot read an error of EXEC in exec(), so the guide has it send raw commands.
func TestPHPRedisLearnsOfARefusal(t *testing.T) {
	long.Test(t)
	if out, err := exec.CommandContext(t.Context(), "php", "-r", "new Redis();").CombinedOutput(); err != nil {
		t.Skipf("phpredis is not installed (Debian: php-cli php-redis): %v %s", err, out)
	}
	guide, err := os.ReadFile("../../docs/guides/redis-clients.md")
	must(t, err)
	_, shown, _ := strings.Cut(string(guide), "```php\n")
	shown, _, _ = strings.Cut(shown, "```")
	s := open(t, map[string]string{"redis_keys": "{account}"})
	host, port, err := net.SplitHostPort(s.address)
	must(t, err)
	// The same connection must still work afterwards.
	const program = `$redis = new Redis(); $redis->connect($argv[1], (int) $argv[2]);
		try { %s echo json_encode($answers); } catch (RedisException $e) { echo $e->getMessage(); } echo ' ', $redis->get('alice');`
	s.connect().want("100", "BALLAST.CREDIT alice 100 first")
	for _, c := range []struct{ id, begins, ends string }{{"order-1", "EXECABORT INSUFFICIENT", " 100"}, {"order-2", "[600]", " 600"}} {
		code := fmt.Sprintf(program, strings.Replace(shown, "order-1", c.id, 1))
		out, err := exec.CommandContext(t.Context(), "php", "-r", code, host, port).CombinedOutput()
		if err != nil || !strings.HasPrefix(string(out), c.begins) || !strings.HasSuffix(string(out), c.ends) {
			t.Errorf("%s: %v %s", c.id, err, out)
		}
		s.connect().want("1100", "BALLAST.CREDIT alice 1000 second")
	}
}

func TestRedisCLI(t *testing.T) {
	long.Test(t)
	program, err := exec.LookPath("redis-cli")
	if err != nil {
		t.Skip("redis-cli is not installed (Debian: redis-tools)")
	}
	s := open(t, nil)
	host, port, err := net.SplitHostPort(s.address)
	must(t, err)
	for _, c := range []struct{ command, want string }{
		{"-3 BALLAST.CREDIT balance:alice 10000 payment-1", "10000"},
		{"INCRBY balance:alice?id=invoice-17 -500", "9500"},
		{"INCRBY balance:alice?id=invoice-17 -500", "9500"},
		{"-3 GET balance:nobody", ""},
		{"INCRBY balance:alice -500", "ERR This change has no id"},
	} {
		cli := exec.CommandContext(t.Context(), program, append([]string{"-h", host, "-p", port}, strings.Fields(c.command)...)...)
		out, err := cli.CombinedOutput()
		if err != nil || !strings.HasPrefix(string(out), c.want) {
			t.Errorf("%s: %v %s, want %s", c.command, err, out, c.want)
		}
	}
	// A script of commands, as people import with it.
	cli := exec.CommandContext(t.Context(), program, "-h", host, "-p", port)
	cli.Stdin = strings.NewReader(strings.Repeat("GET balance:alice\n", 100))
	if out, err := cli.CombinedOutput(); err != nil || strings.Count(string(out), "9500") != 100 {
		t.Errorf("%v %s", err, out)
	}
}
