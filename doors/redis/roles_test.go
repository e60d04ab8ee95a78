package redis_test

import (
	"crypto/sha1"
	"crypto/tls"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/server/node/testmember"
)

// narrowestUses has every command with the least role that needs it, and a pattern of its answer.
// A charger also sends the reader's commands, because neither role includes the other.
var narrowestUses = []struct{ role, command, answer string }{
	{"reader", "HELLO 2", `\[server redis.*`},
	{"reader", "AUTH TOKEN", `OK`},
	{"reader", "CLIENT SETNAME shop", `OK`},
	{"reader", "INFO", `.*loading:0.*`},
	{"reader", "ROLE", `\[master 0 \[]]`},
	{"reader", "PING", `PONG`},
	{"reader", "ECHO x", `x`},
	{"reader", "SELECT 0", `OK`},
	{"reader", "TIME", `\[\d+ \d+]`},
	{"reader", "READONLY", `OK`},
	{"reader", "READWRITE", `OK`},
	{"reader", "COMMAND COUNT", `0`},
	{"reader", "CONFIG GET databases", `\[databases 1]`},
	{"reader", "SENTINEL get-master-addr-by-name shop", `\[127\S+ \d+]`},
	{"reader", "SUBSCRIBE +switch-master", `\[subscribe .switch-master 1]`},
	{"reader", "UNSUBSCRIBE +switch-master", `\[unsubscribe .switch-master 0]`},
	{"reader", "PSUBSCRIBE *", `\[psubscribe \* 1]`},
	{"reader", "PUNSUBSCRIBE *", `\[punsubscribe \* 0]`},

	{"writer", "SET balance:ann 900 NX", `OK`},
	{"writer", "SETNX balance:bob 0", `1`},
	{"writer", "HSETNX user:cid quota 5", `1`},
	{"writer", "INCR balance:ann?id=a", `901`},
	{"writer", "INCRBY balance:ann?id=b 9", `910`},
	{"writer", "BALLAST.CREDIT balance:ann 100 c", `1010`},
	{"writer", "BALLAST.TRANSFER balance:ann balance:bob 10 d", `1000`},

	{"reader", "GET balance:ann", `1000`},
	{"reader", "MGET balance:bob balance:nobody cash:ann", `\[10 nil 10.00]`},
	{"reader", "HGET user:cid quota", `5`},
	{"reader", "HMGET user:cid quota", `\[5]`},
	{"reader", "HEXISTS user:cid quota", `1`},
	{"reader", "EXISTS balance:ann balance:nobody", `1`},
	{"reader", "TTL balance:ann", `-1`},
	{"reader", "PTTL balance:nobody", `-2`},
	{"reader", "TYPE user:cid", `hash`},
	{"reader", "BALLAST.OUTCOME c", `applied`},
	{"reader", "BALLAST.TURN usd", `\d{15}[13579]`},
	{"reader", "BALLAST.TURN eur", `-ERR No move.*`},
	{"reader", "SCRIPT LOAD take", `HASH`},
	{"reader", "SCRIPT EXISTS HASH", `\[1]`},

	{"charger", "DECR balance:ann?id=e", `999`},
	{"charger", "DECRBY balance:ann?id=f 9", `990`},
	{"charger", "DECRBY balance:ann?id=f 9", `990`},
	{"charger", "DECRBY balance:ann?id=too-much 5000", `-INSUFFICIENT.*`},
	{"charger", "INCRBY balance:ann?id=g -10", `980`},
	{"charger", "HINCRBY user:ann?id=h quota -10", `970`},
	{"charger", "INCRBYFLOAT cash:ann?id=i -0.1", `9.60`},
	{"charger", "HINCRBYFLOAT wallet:ann?id=j cash -0.1", `9.50`},
	{"charger", "INCREX balance:ann?id=k BYINT -10 LBOUND 5", `\[940 -10]`},
	{"charger", "INCREX balance:ann?id=l BYINT -99 LBOUND 930 SATURATE", `\[930 -10]`},
	{"charger", "INCREX balance:bob?id=m BYINT -99 LBOUND 0 SATURATE", `\[0 -10]`},
	{"charger", "BALLAST.DEBIT balance:ann 30 n", `900`},
	{"charger", "BALLAST.HOLD balance:ann 400 job-1", `500`},
	{"charger", "BALLAST.CAPTURE job-1 150 o", `750`},
	{"charger", "BALLAST.REFUND job-1 50 p", `800`},
	{"charger", "BALLAST.HOLD balance:ann 400 job-2", `400`},
	{"charger", "BALLAST.VOID job-2 q", `800`},
	{"charger", "EVAL take 1 balance:ann 10 r", `790`},
	{"charger", "EVALSHA HASH 1 balance:ann 10 s", `780`},
	{"charger", "WATCH balance:ann", `OK`},
	{"charger", "MULTI", `OK`},
	{"charger", "DECRBY balance:ann?id=t 80", `QUEUED`},
	{"charger", "GET balance:ann", `QUEUED`},
	{"charger", "EXPIRE balance:ann 60", `QUEUED`},
	{"charger", "PEXPIRE balance:ann 60", `QUEUED`},
	{"charger", "EXEC", `\[700 700 1 1]`},
	{"charger", "DECRBY balance:ann?overrun&id=u 50", `650`},
	{"charger", "BALLAST.CHARGE balance:ann 50 v", `\[50 0 600]`},
	{"charger", "BALLAST.HOLD balance:ann 400 job-3", `200`},
	{"charger", "BALLAST.CHARGE balance:ann 610 job-3 HOLD", `\[610 0 -10]`},

	{"reader", "MULTI", `OK`},
	{"reader", "DISCARD", `OK`},
	{"reader", "UNWATCH", `OK`},
	{"reader", "RESET", `RESET`},
	{"reader", "QUIT", `OK`},
}

func TestEveryCommandWithItsNarrowestToken(t *testing.T) {
	host := testmember.Host()
	address := testaddr.Of(host, 7441)
	const script = "do = 'debit'; key = 'KEYS[1]'; amount = 'ARGV[1]'; id = 'ARGV[2]'; applied = 'balance'; insufficient = '0'; unknown = '0'"
	member := testmember.StartWithTLS(t, 0, host, map[string]string{
		"redis_address": address, "redis_ledger": "usd", "redis_scripts": declared(t, declare("take", script)),
		"redis_keys": "balance:{account}, user:{account} quota, cash:{account} as decimals, wallet:{account} cash as decimals",
	})
	_, err := member.Operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	_, err = member.Operator.Submit(t.Context(),
		client.NewCreateAccount("@usd/standby", "usd", client.Limits{}, client.WithReference("@standby")),
		client.NewSetFrozen("@usd/standby", client.FullyFrozen, client.WithReference("redis move: following")),
		client.NewSetFrozen("@usd/standby", client.Thawed, client.WithReference("redis move: switched")))
	must(t, err)
	connect := func(role string) func(command, answer string) {
		secured, err := (&tls.Dialer{Config: member.Trust}).DialContext(t.Context(), "tcp", address)
		must(t, err)
		conn := resptest.Over(secured)
		t.Cleanup(func() { conn.Close() })
		words := strings.NewReplacer("TOKEN", string(member.Token(t, role, role, "usd")), "HASH", fmt.Sprintf("%x", sha1.Sum([]byte("take"))))
		return func(command, answer string) {
			got, err := conn.Do(strings.Fields(words.Replace(command))...)
			must(t, err)
			if !regexp.MustCompile("(?s)^" + words.Replace(answer) + "$").MatchString(got) {
				t.Errorf("%s as a %s: got %s, want %s", command, role, got, answer)
			}
		}
	}
	send := map[string]func(command, answer string){}
	for _, role := range []string{"reader", "charger", "writer"} {
		send[role] = connect(role)
		send[role]("AUTH TOKEN", "OK")
	}
	untried := redis.CommandNames()
	for _, use := range narrowestUses {
		switch use.role {
		case "reader":
			send["charger"](use.command, use.answer)
		case "writer":
			send["charger"](use.command, "-NOPERM.*")
		}
		send[use.role](use.command, use.answer)
		untried = slices.DeleteFunc(untried, func(name string) bool { return strings.HasPrefix(use.command+" ", name+" ") })
	}
	if len(untried) > 0 {
		t.Errorf("narrowestUses lacks %q", untried)
	}
}
