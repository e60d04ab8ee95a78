package redis_test

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/server/node/testmember"
)

// An amount with too many decimals is refused before it is submitted. That refusal must not show
// that an account exists, or what its scale is, to a caller that may not read it.
func TestOnlyACallerThatMayReadAnAccountLearnsItsScale(t *testing.T) {
	host := testmember.Host()
	address := testaddr.Of(host, 7441)
	member := testmember.StartWithTLS(t, 0, host, map[string]string{
		"redis_address": address, "redis_ledger": "eur", "redis_keys": "cash:{account} as decimals",
	})
	for ledger, accounts := range map[string][]string{"usd": {"acme/ann", "other/bob"}, "eur": {"acme/eve"}} {
		_, err := member.Operator.CreateLedger(t.Context(), ledger, strings.ToUpper(ledger), 2)
		must(t, err)
		for _, account := range accounts {
			_, err = member.Operator.CreateAccount(t.Context(), account, ledger, client.Limits{})
			must(t, err)
		}
	}
	connect := func(token client.Token) *talk {
		secured, err := (&tls.Dialer{Config: member.Trust}).DialContext(t.Context(), "tcp", address)
		must(t, err)
		c := &talk{t: t, conn: resptest.Over(secured)}
		t.Cleanup(func() { c.conn.Close() })
		c.want("OK", "AUTH "+string(token))
		return c
	}
	token, _, err := member.Operator.Operator().CreateToken(t.Context(), client.TokenTerms{
		Name: "acme", Role: "writer", Ledgers: []string{"usd"}, Prefix: "acme/", Expires: time.Now().Add(time.Hour),
	})
	must(t, err)
	everyone, tenant := connect(member.Token(t, "everyone", "writer")), connect(token)

	const tooPrecise = `-ERR The amount "0.001" does not fit 2 decimal places`
	probe := func(account string) string { return "INCRBYFLOAT cash:" + account + "?id=acme/probe 0.001" }
	for _, account := range []string{"acme/ann", "other/bob", "acme/eve"} {
		everyone.want(tooPrecise, probe(account))
	}
	everyone.want("-UNKNOWN_ACCOUNT", probe("acme/nobody"))
	everyone.want(tooPrecise, "SET cash:acme/new 0.001 NX")
	tenant.want(tooPrecise, probe("acme/ann"))
	tenant.want(`-NOPERM the account "other/bob" lacks this token's prefix`, probe("other/bob"))
	tenant.want(`-NOPERM account "acme/eve" belongs to another ledger or does not exist`, probe("acme/eve"))
	tenant.want("-ERR The ledger in this member's setting redis_ledger does not exist", "SET cash:acme/new 0.001 NX")

	must(t, member.Operator.Operator().RevokeToken(t.Context(), "acme"))
	must(t, testcluster.Until(t.Context(), "the revoked token is refused", func(context.Context) error {
		answer, err := tenant.conn.Do(strings.Fields(probe("acme/ann"))...)
		if err == nil && !strings.HasPrefix(answer, "-NOAUTH") {
			return errors.New(answer)
		}
		return err
	}))
}
