package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// shop calls one of the guide's connections. Its changes have ids that follow from the account.
type shop struct {
	// call makes a read, a command, a pipeline or a transaction. A pipeline has three pairs of a
	// credit and a read. The other changes are one credit. Each credit is 1.
	call func(form, account string) error
	// watched credits 1 in a transaction, and calls meanwhile after its WATCH.
	watched func(account string, meanwhile func()) error
}

const (
	// loading is the part of LOADING's text that all clients pass on.
	loading = "by this try of this command"
	// anyError stands for an error with any text.
	anyError = "*"
)

// TestGuideOnOverload tries what the guide says about LOADING and WATCH.
func TestGuideOnOverload(t *testing.T) {
	slow.Test(t)
	endpoint, direct := startMemberForDoors(t)
	for _, library := range guideClients {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			d := startOverloadedDoor(t, endpoint)
			o := overloadTrial{t: t, library: library, door: d, direct: direct, shop: d.startShop(t, library)}
			o.tryLoading()
			o.tryWatch()
		})
	}
}

// startMemberForDoors starts one member with the ledger usd, for the tests' own doors.
func startMemberForDoors(t *testing.T) (endpoint string, direct *client.Client) {
	cluster := testcluster.Start(t, testcluster.Options{Members: 1})
	direct = fixture.Connect(t, cluster, client.WithTimeout(patience))
	await(t, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := direct.Operator().RaiseClusterVersion(ctx, 0)
		return err
	})
	_, err := direct.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	return cluster.Member(1).ClientAddress, direct
}

// overloadTrial is one client at its own door.
type overloadTrial struct {
	shop
	t       *testing.T
	library string
	door    *overloadedDoor
	direct  *client.Client
}

// result is how a call ends: with a part of its error, or "" for none, and with a balance.
type result struct {
	err     string
	balance int64
}

func (o overloadTrial) tryLoading() {
	resends := 5
	if o.library == "go-redis" {
		resends = 10
	}
	everyTry := slices.Repeat([]fate{shed}, resends+1)
	for _, c := range []struct {
		name, form string
		fates      []fate
		want       result
		except     map[string]result
	}{
		{"last-try-served", "command", everyTry[:resends], result{"", 1}, map[string]result{"node-redis": {loading, 0}}},
		{"every-try-shed", "command", everyTry, result{loading, 0}, map[string]result{"ioredis": {"", 1}}},
		{
			"booked-then-shed", "command", append([]fate{o.door.unanswered}, everyTry...),
			result{loading, 1},
			map[string]result{"ioredis": {"", 1}},
		},
		{"first-shed", "pipeline", []fate{shed}, result{loading, 0}, map[string]result{"ioredis": {"", 3}, "go-redis": {"", 3}}},
		{"second-shed", "pipeline", []fate{served, shed}, result{loading, 1}, map[string]result{"ioredis": {"", 3}}},
		{"exec-shed", "transaction", []fate{shed}, result{loading, 0}, map[string]result{"ioredis": {"AbortError", 0}}},
	} {
		want, differs := c.except[o.library]
		if !differs {
			want = c.want
		}
		account := o.open(c.name)
		o.door.plan(c.fates...)
		o.check(account, o.call(c.form, account), want)
		o.door.plan()
		whole := map[string]int64{"command": 1, "pipeline": 3, "transaction": 1}[c.form]
		o.check(account, o.call(c.form, account), result{"", whole})
	}
}

// tryWatch lets a rival credit 100 after the WATCH. The transaction must not take effect then.
func (o overloadTrial) tryWatch() {
	for name, disturb := range map[string]func(account string){
		"watch-exec-lost": func(string) { o.door.plan(o.door.unanswered) },
		"watch-exec-shed": func(string) { o.door.plan(shed) },
		"watch-reconnect": func(account string) {
			o.door.hangUp()
			if o.library != "go-redis" && o.library != "redis-py" { // Node's clients reconnect in the background
				o.awaitRead(account)
			}
		},
	} {
		account := o.open(name)
		o.check(account, o.watched(account, func() {
			_, err := o.direct.Credit(o.t.Context(), account, 100)
			must(o.t, err)
			disturb(account)
		}), result{anyError, 100})
		if o.door.plan() > 0 {
			o.t.Errorf("%s: the transaction did not arrive", account)
		}
		o.awaitRead(account)
		o.check(account, o.watched(account, func() {}), result{"", 101})
	}
}

func (o overloadTrial) open(name string) (account string) {
	account = o.library + "-" + name
	_, err := o.direct.CreateAccount(o.t.Context(), account, "usd", client.Limits{})
	must(o.t, err)
	o.awaitRead(account)
	return account
}

func (o overloadTrial) awaitRead(account string) {
	await(o.t, o.library+" is connected", func(context.Context) error { return o.call("read", account) })
}

func (o overloadTrial) check(account string, got error, want result) {
	o.t.Helper()
	found, err := o.direct.Account(o.t.Context(), account)
	must(o.t, err)
	endsRight := got == nil
	switch {
	case want.err == anyError:
		endsRight = got != nil
	case want.err != "":
		endsRight = got != nil && strings.Contains(got.Error(), want.err)
	}
	if !endsRight || found.GetAvailable() != want.balance {
		o.t.Errorf("%s: the balance is %d after the error %v, want %+v", account, found.GetAvailable(), got, want)
	}
}

func (a access) startShop(t *testing.T, library string) shop {
	var send sender
	switch library {
	case "go-redis":
		return goRedisShop(t, redis.NewFailoverClient(failoverOptions(a.sentinels, []byte(readText(t, a.ca)), a.saveToken(t))))
	case "redis-py":
		send = startPython(t, a.code(t, library, true)+readText(t, "testdata/overload.py"))
	default:
		forWatch := "const forWatch = () => " + fromGuide(t, "(?s)connection for `WATCH`.*?\\| "+library+" \\| `(.*?)`") + ";\n"
		send = startDriver(t, "node", saveForNode(t, a.code(t, library, true)+forWatch+readText(t, "node/overload.js"))).sender(0)
	}
	run := func(form, account string) error {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		got := send(ctx, call{Args: []string{form, account}})
		if got.Lost != "" {
			t.Fatalf("%s %s: %s", form, account, got)
		}
		if got.Refused != "" {
			return errors.New(got.Refused)
		}
		return nil
	}
	return shop{call: run, watched: func(account string, meanwhile func()) error {
		must(t, run("watch", account))
		meanwhile()
		return run("commit", account)
	}}
}

func goRedisShop(t *testing.T, c *redis.Client) shop {
	t.Cleanup(func() { c.Close() })
	ctx := t.Context()
	transact := func(in redis.Pipeliner, account string) error {
		in.Incr(ctx, account+"?id="+account)
		_, err := in.Exec(ctx)
		return err
	}
	run := func(form, account string) error {
		switch form {
		case "read":
			return c.Get(ctx, account).Err()
		case "command":
			return c.Incr(ctx, account+"?id="+account).Err()
		case "transaction":
			return transact(c.TxPipeline(), account)
		}
		pipeline := c.Pipeline()
		for n := range 3 {
			pipeline.Incr(ctx, fmt.Sprintf("%s?id=%[1]s-%d", account, n))
			pipeline.Get(ctx, account)
		}
		_, err := pipeline.Exec(ctx)
		return err
	}
	return shop{call: run, watched: func(account string, meanwhile func()) error {
		return c.Watch(ctx, func(tx *redis.Tx) error {
			meanwhile()
			return transact(tx.TxPipeline(), account)
		}, account)
	}}
}
