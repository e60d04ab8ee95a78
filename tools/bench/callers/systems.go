package callers

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
	"github.com/ballastdb/ballast/tools/bench/peers"
)

//go:embed schema.sql
var schema string

// system is a running Ballast or PostgreSQL.
type system struct {
	name     string
	checkout driver.Checkout
	// accounts has an account for each caller.
	accounts []string
	// env tells a program which system to call, and how to reach it.
	env []string
	// books returns the sums of the callers' accounts.
	books func(context.Context) (posted, held int64, err error)
	// verify returns an error if the replicas do not keep their promise.
	verify func(context.Context) error
	// saveProfile saves a CPU profile of the first member. PostgreSQL has none.
	saveProfile func(ctx context.Context, length time.Duration, name string) error
}

func (b *benchmark) startSystems(ctx context.Context, r *driver.Run) error {
	used := accountIDs(slices.Max(b.callers))
	for _, p := range r.Programs {
		s, err := b.startBallast(ctx, r, p, used)
		if err != nil {
			return err
		}
		b.systems = append(b.systems, s)
	}
	s, err := startPostgres(ctx, r, b.systems[0].checkout, used)
	b.systems = append(b.systems, s)
	return err
}

func accountIDs(n int) (ids []string) {
	for i := range n {
		ids = append(ids, workload.AccountID(i))
	}
	return ids
}

func (b *benchmark) startBallast(ctx context.Context, r *driver.Run, p driver.Program, used []string) (*system, error) {
	checkout, err := b.libraries.Of(p)
	if err != nil {
		return nil, err
	}
	c, err := r.StartCluster(ctx, p, driver.Shape{Voters: 3, Doors: true, TLS: true})
	if err != nil {
		return nil, err
	}
	if err := c.Open(ctx, driver.Accounts{}); err != nil {
		return nil, err
	}
	err = c.Bulk(ctx, accounts, func(i int) []*ballastv1.Operation {
		id := workload.AccountID(i)
		return []*ballastv1.Operation{client.NewCreateAccount(id, workload.Ledger, client.Limits{}), client.NewCredit(id, driver.Plenty)}
	})
	if err != nil {
		return nil, err
	}
	leader, _, err := c.Leader(ctx)
	if err != nil {
		return nil, err
	}
	members := append([]*driver.Member{leader}, c.Others(leader)...)
	if b.atFollower {
		members[0], members[1] = members[1], members[0]
	}
	env := append(c.Access.EnvFor(members), "BALLAST_ENDPOINTS="+strings.Join(driver.Endpoints(members), ","), "SYSTEM=ballast")
	books := func(ctx context.Context) (posted, held int64, _ error) {
		found, err := c.Client.Accounts(ctx, used)
		for _, a := range found.GetAccounts() {
			posted, held = posted+a.GetPosted(), held+a.GetHeld()
		}
		return posted, held, err
	}
	verify := func(ctx context.Context) error {
		now, _, err := c.Leader(ctx)
		if err == nil && now != leader && !r.Smoke { // on a busy machine, a smoke run may see an election
			err = fmt.Errorf("the leader of %s has changed", p.Name)
		}
		return errors.Join(err, c.Equal(ctx))
	}
	saveProfile := func(ctx context.Context, length time.Duration, name string) error {
		return r.SaveProfile(ctx, c, members[0], length, name)
	}
	return &system{p.Name, checkout, used, env, books, verify, saveProfile}, nil
}

func startPostgres(ctx context.Context, r *driver.Run, checkout driver.Checkout, used []string) (*system, error) {
	p, err := peers.StartPostgres(ctx, r, 0)
	if err != nil {
		return nil, err
	}
	db := p.Primary()
	_, created := db.Exec(ctx, schema)
	_, filled := db.Exec(ctx, "INSERT INTO wallets SELECT unnest($1::text[]), $2, 0", accountIDs(accounts), int64(driver.Plenty))
	_, analyzed := db.Exec(ctx, "VACUUM ANALYZE wallets")
	books := func(ctx context.Context) (posted, held int64, err error) {
		const sums = "SELECT sum(posted)::bigint, sum(held)::bigint FROM wallets WHERE id = ANY ($1)"
		err = db.QueryRow(ctx, sums, used).Scan(&posted, &held)
		return posted, held, err
	}
	env := append(p.Env(), "SYSTEM=postgres")
	return &system{"PostgreSQL", checkout, used, env, books, p.Verify, nil}, errors.Join(created, filled, analyzed)
}

// measure runs a load, and fails unless the balances have moved by what the process has counted.
func (s *system) measure(ctx context.Context, p process, l load) (t turn, err error) {
	postedBefore, heldBefore, err := s.books(ctx)
	if err != nil {
		return t, err
	}
	if t, err = p.time(ctx, l); err != nil {
		return t, fmt.Errorf("%s with %s: %w", l.work, s.name, err)
	}
	posted, held, err := s.books(ctx)
	if err != nil {
		return t, err
	}
	// Only the open step of a meter may still be held.
	want, mayHold := t.count*cost, int64(0)
	switch l.work {
	case balance:
		want = 0
	case meter:
		mayHold = int64(l.callers) * cost
	}
	charged, newlyHeld := postedBefore-posted, held-heldBefore
	if charged+newlyHeld != want || newlyHeld > mayHold {
		return t, fmt.Errorf("%s with %s: the caller has counted %d, which should cost %d, but %d was charged and %d more is held",
			l.work, s.name, t.count, want, charged, newlyHeld)
	}
	return t, nil
}

// profile runs a load once more, for at least a second, and saves the first member's profile.
func (s *system) profile(ctx context.Context, p process, l load, name string) error {
	l.length = max(l.length, time.Second)
	var saved errgroup.Group
	saved.Go(func() error { return s.saveProfile(ctx, l.length, name) })
	_, err := s.measure(ctx, p, l)
	return errors.Join(err, saved.Wait())
}
