package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// One tenant opens accounts until a small member refuses them. Another tenant still gets a hold,
// and only the operator learns whose accounts fill the memory.
func TestOneTenantsAccountsStopNoHolds(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, TLS: true, Env: []string{"GOMEMLIMIT=200MiB"}})
	files, err := cluster.Issue(tlsauth.Operator, "me")
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	operator := dialWith(t, cluster, client.WithTLS(files.CA, files.Certificate, files.Key))
	tenant := func(name string) *client.Client {
		_, err := operator.CreateLedger(ctx, name, "USD", 2)
		must(t, err)
		terms := client.TokenTerms{Name: name, Role: "writer", Ledgers: []string{name}, Expires: time.Now().Add(time.Hour)}
		token, _, err := operator.Operator().CreateToken(ctx, terms)
		must(t, err)
		return dialWith(t, cluster, client.WithToken(files.CA, token))
	}
	zeta, acme := tenant("zeta"), tenant("acme")
	_, err = zeta.CreateAccount(ctx, "zoe", "zeta", client.Limits{})
	must(t, err)
	_, err = zeta.Credit(ctx, "zoe", 100)
	must(t, err)

	opened := openUntilRefused(ctx, t, acme, "acme")
	_, _, err = zeta.Hold(ctx, "zoe", 1, client.HoldTerms{Timeout: time.Minute})
	must(t, err)
	err = submitOrRefuse(ctx, zeta, client.NewCreateAccount("zoe", "zeta", client.Limits{}), client.NewDebit("zoe", 1))
	if err != nil {
		t.Errorf("a program makes sure of its account, and charges it: %v", err)
	}
	err = submitOrRefuse(ctx, zeta, client.NewCreateAccount("zack", "zeta", client.Limits{}))
	if !errors.Is(err, client.ErrMemoryLow) || strings.Contains(err.Error(), "acme") {
		t.Errorf("the other tenant's new account: %v", err)
	}
	s := &secured{t: t, cluster: cluster, program: ballastProgram(t), files: files}
	s.finds(ctx, map[string]string{
		"warning memory-low node-1": fmt.Sprintf("the ledgers with the most accounts are acme (%d), zeta (1)", opened),
	})
}

// openUntilRefused opens accounts with large labels until memory is short, and returns how many.
func openUntilRefused(ctx context.Context, t *testing.T, c *client.Client, ledger string) (opened int) {
	t.Helper()
	for {
		ops := make([]*operation, 50)
		for i := range ops {
			name, labels := fmt.Sprint(ledger, "-", opened+i), map[string]string{}
			for key := range 16 {
				labels[fmt.Sprint("k", key)] = name + strings.Repeat("x", 180)
			}
			ops[i] = client.NewCreateAccount(name, ledger, client.Limits{}, client.WithLabels(labels))
		}
		err := submitOrRefuse(ctx, c, ops...)
		if errors.Is(err, client.ErrMemoryLow) {
			return opened
		}
		must(t, err)
		opened += len(ops)
	}
}

// submitOrRefuse waits for the answer to ops, or for ErrMemoryLow. Each call is short, because the
// library repeats a call that lacks memory until its deadline.
func submitOrRefuse(ctx context.Context, c *client.Client, ops ...*operation) error {
	for {
		call, cancel := context.WithTimeout(ctx, time.Second)
		_, err := c.Submit(call, ops...)
		timedOut := call.Err() != nil && ctx.Err() == nil
		cancel()
		if err == nil || errors.Is(err, client.ErrMemoryLow) || !timedOut {
			return err
		}
	}
}
