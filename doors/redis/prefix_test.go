package redis_test

import (
	"crypto/tls"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestATokensPrefixHoldsAtThePort(t *testing.T) {
	host := testmember.Host()
	address := testaddr.Of(host, 7441)
	const answers = "hold = 'ARGV[1]'; applied = '1'; unknown = '0'"
	member := testmember.StartWithTLS(t, 0, host, map[string]string{
		"redis_address": address, "redis_ledger": "usd", "redis_keys": "balance:{account}",
		"redis_scripts": declared(t, declare("settle", "do = 'capture'; amount = 'ARGV[2]'; insufficient = '0'; "+answers),
			declare("drop", "do = 'void'; "+answers)),
	})
	_, err := member.Operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	token, _, err := member.Operator.Operator().CreateToken(t.Context(), client.TokenTerms{
		Name: "acme", Role: "writer", Ledgers: []string{"usd"}, Prefix: "acme/", Expires: time.Now().Add(time.Hour),
	})
	must(t, err)
	secured, err := (&tls.Dialer{Config: member.Trust}).DialContext(t.Context(), "tcp", address)
	must(t, err)
	conn := resptest.Over(secured)
	defer conn.Close()
	const denied = `-NOPERM.*lacks this token's prefix.*`
	for _, c := range [][2]string{
		{"AUTH " + string(token), "OK"},
		{"SET balance:ann 900 NX", denied},
		{"SET balance:acme/ann 900 NX", "OK"},
		{"GET balance:other/ann", denied},
		{"BALLAST.DEBIT balance:acme/ann 1 other/call", denied},
		{"BALLAST.DEBIT balance:acme/ann 1 2ed6657d-e927-568b-95e1-2665a8aea6a0", denied},
		{"BALLAST.DEBIT balance:acme/ann 1 acme/call", "899"},
		{"BALLAST.OUTCOME other/call", denied},
		{"BALLAST.HOLD balance:acme/ann 10 acme/job", "889"},
		{"EVAL settle 0 acme/job 4", "1"},
		{"EVAL settle 0 acme/job 4", "1"},
		{"BALLAST.HOLD balance:acme/ann 10 acme/other-job", "885"},
		{"MULTI", "OK"},
		{"EVAL drop 0 acme/other-job", "QUEUED"},
		{"DECRBY balance:acme/ann 5", "QUEUED"},
		{"EXEC", `\[1 890]`},
		{"GET balance:acme/ann", "890"},
	} {
		got, err := conn.Do(strings.Fields(c[0])...)
		must(t, err)
		if !regexp.MustCompile("^" + c[1] + "$").MatchString(got) {
			t.Errorf("%.60s: got %s, want %s", c[0], got, c[1])
		}
	}
}
