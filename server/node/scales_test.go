package node

import (
	"context"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/offline"
)

func withDoors(c config.Config, host string) config.Config {
	c.HTTPAddress, c.RedisAddress = testaddr.Of(host, 7431), testaddr.Of(host, 7441)
	return c
}

// creditThroughDoors credits 1 through each door of a member, and expects that the account gains so
// many minor units from each.
func creditThroughDoors(t *testing.T, member config.Config, leader *client.Client, account string, want int64) {
	t.Helper()
	before, err := leader.Account(t.Context(), account)
	must(t, err)
	httpKey, redisKey := uuid.New().String(), uuid.New().String()
	eventually(t, "a credit over HTTP", func() bool {
		body := strings.NewReader(`{"account": "` + account + `", "amount": "1"}`)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+member.HTTPAddress+"/v1/credits", body)
		must(t, err)
		request.Header.Set("Idempotency-Key", httpKey)
		answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		must(t, err)
		must(t, answer.Body.Close())
		return answer.StatusCode == http.StatusOK
	})
	eventually(t, "a credit over the Redis protocol", func() bool {
		conn, err := resptest.Dial(t.Context(), member.RedisAddress)
		must(t, err)
		defer conn.Close()
		answer, err := conn.Do("INCRBYFLOAT", account+"?id="+redisKey, "1")
		return err == nil && !strings.HasPrefix(answer, "-") // a member without a leader closes connections
	})
	after, err := leader.Account(t.Context(), account)
	must(t, err)
	if gained := after.GetPosted() - before.GetPosted(); gained != 2*want {
		t.Errorf("%s has gained %d minor units, want twice %d", account, gained, want)
	}
}

// connectTo returns a client whose calls outlast a member's start on a busy machine.
func connectTo(t *testing.T, address string) *client.Client {
	t.Helper()
	c, err := client.New([]string{address}, client.WithoutChargesDir(), client.WithTimeout(time.Minute))
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	return c
}

func createInNewLedger(t *testing.T, c *client.Client, account, ledger string, scale uint32) {
	t.Helper()
	_, err := c.CreateLedger(t.Context(), ledger, "USD", scale)
	must(t, err)
	_, err = c.CreateAccount(t.Context(), account, ledger, client.Limits{})
	must(t, err)
}

func TestDoorsMakeNoCallForAScaleThatTheirMemberKnows(t *testing.T) {
	t.Parallel()
	member := withDoors(formedAndStopped(t, loopback(94)), loopback(94))
	defer start(t, member).end(t)
	c := connectTo(t, member.ClientAddress)
	createInNewLedger(t, c, "ann", "cents", 2)
	creditThroughDoors(t, member, c, "ann", 100)
	const ownReads = `ballast_calls_total{code="OK",method="/ballast.v1.MoneyService/GetAccounts"} 2` + "\n"
	if _, text := visit(t, member.OperatorAddress, "/metrics"); !strings.Contains(text, ownReads) {
		t.Error("the account was read more often than the test has read it")
	}
}

// The doors of a member that a recovery has left behind follow the new leader, whose account of the
// same id may have another scale.
func TestDoorsOfAMemberThatWasLeftBehindUseTheLeadersScales(t *testing.T) {
	t.Parallel()
	first := formedAndStopped(t, loopback(90))
	older := first
	older.DataDir = filepath.Join(t.TempDir(), "data")
	older.MemberAddress = testaddr.Of(loopback(90), 7412) // a member that learns of the recovery stops
	must(t, os.CopyFS(older.DataDir, os.DirFS(first.DataDir)))
	must(t, os.Chmod(older.DataDir, 0o700))

	leader, c := start(t, first), connectTo(t, first.ClientAddress)
	createInNewLedger(t, c, "ann", "micros", 6)
	follower := followerWithDoors(t, leader, c, loopback(91), vfs.OS{})
	defer follower.end(t)
	second := follower.config
	creditThroughDoors(t, second, c, "ann", 1_000_000)
	leader.end(t)

	recovery := plan(t, older, nil)
	_, err := recovery.Do(t.Context(), recovery.Phrase(offline.Recover))
	must(t, err)
	defer start(t, older).end(t)
	createInNewLedger(t, c, "ann", "cents", 2)
	eventually(t, "the follower misses its leader", func() bool {
		request := &ballastv1.GetAccountsRequest{Ids: []string{"ann"}, Consistency: ballastv1.Consistency_CONSISTENCY_STALE}
		old, err := ballastv1.NewMoneyServiceClient(follower.conn).GetAccounts(t.Context(), request)
		must(t, err)
		return old.GetAccounts()[0].GetScale() == 6 && time.Duration(old.GetState().GetAge()) > leaderSilence
	})
	creditThroughDoors(t, second, c, "ann", 100)
}

// followerWithDoors adds a member that does not vote to the leader's cluster.
func followerWithDoors(t *testing.T, leader *running, c *client.Client, host string, disk vfs.FS) *running {
	t.Helper()
	member := withDoors(initialised(t, host), host)
	member.DataDir = filepath.Join(t.TempDir(), "data")
	joining := offline.NewMember{ClusterID: uuid.MustParse(leader.status(t).GetClusterId()), Name: "node-2"}
	_, err := offline.Init(member.DataDir, joining, "wal", hclog.NewNullLogger())
	must(t, err)
	follower := startWith(t, member, func(o *Options) { o.Host.FS = disk })
	t.Cleanup(follower.stop)
	_, err = membership.Add(t.Context(), c.Operator(), member.OperatorAddress, true, membership.Silent)
	must(t, err)
	return follower
}

// hookedJournal is a file system that calls beforeWrite before each write of the journal.
type hookedJournal struct {
	vfs.OS
	beforeWrite func()
}

func (h hookedJournal) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := h.OS.OpenFile(name, flag, perm)
	if err != nil || filepath.Base(filepath.Dir(name)) != "journal" {
		return f, err
	}
	return hookedFile{f, h.beforeWrite}, nil
}

type hookedFile struct {
	vfs.File
	beforeWrite func()
}

func (f hookedFile) WriteAt(b []byte, offset int64) (int, error) {
	f.beforeWrite()
	return f.File.WriteAt(b, offset)
}

// A member writes its journal while it holds the state's lock.
func TestDoorsDoNotWaitForTheirMembersStalledDisk(t *testing.T) {
	t.Parallel()
	leader := start(t, formedAndStopped(t, loopback(95)))
	defer leader.end(t)
	c := connectTo(t, leader.config.ClientAddress)
	createInNewLedger(t, c, "ann", "cents", 2)
	stall, endStall := context.WithCancel(t.Context())
	var stalls, stalled atomic.Bool
	follower := followerWithDoors(t, leader, c, loopback(96), hookedJournal{beforeWrite: func() {
		if stalls.Load() {
			stalled.Store(true)
			<-stall.Done()
		}
	}})
	defer follower.end(t)
	defer endStall()
	creditThroughDoors(t, follower.config, c, "ann", 100)
	eventually(t, "the follower is ready", func() bool { return follower.status(t).GetReady() })

	stalls.Store(true)
	createInNewLedger(t, c, "bob", "micros", 6)
	eventually(t, "a stalled write", stalled.Load)
	defer time.AfterFunc(15*time.Second, endStall).Stop()
	creditThroughDoors(t, follower.config, c, "ann", 100)
	creditThroughDoors(t, follower.config, c, "bob", 1_000_000)
	if stall.Err() != nil {
		t.Error("the credits have waited for the follower's disk")
	}
}

// formedAndStopped makes the data directory of a stopped member that has formed a cluster.
func formedAndStopped(t *testing.T, host string) config.Config {
	t.Helper()
	r := start(t, initialised(t, host))
	defer r.end(t)
	r.status(t)
	_, err := ballastv1.NewOperatorServiceClient(r.conn).Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	r.waitServing(t)
	return r.config
}

func TestDoorsUseTheRightScalesWhileTheirMemberLagsAndAfterItsReload(t *testing.T) {
	t.Parallel()
	second, newest := leftBehind(t, 92, 20, func(*Options) {})
	second = withDoors(second, loopback(93))
	c := connectTo(t, testaddr.Of(loopback(92), 7401))
	createInNewLedger(t, c, "ann", "cents", 2)
	var limit atomic.Uint64
	limit.Store(1 << 20)
	follower := startWith(t, second, func(o *Options) {
		o.Host.NoSecondState = true
		o.Host.MemoryLimit = func() resources.MemoryLimit { return resources.MemoryLimit{Bytes: limit.Load(), From: "the test"} }
	})
	defer follower.end(t)
	eventually(t, "a refused snapshot", func() bool {
		return slices.ContainsFunc(conditions.Of(follower.status(t)), conditions.SnapshotRefused.Is)
	})
	creditThroughDoors(t, second, c, "old0-0", 1_000_000)
	creditThroughDoors(t, second, c, "ann", 100)

	limit.Store(8 << 30)
	eventually(t, "the leader's state", func() bool {
		s, _ := ballastv1.NewOperatorServiceClient(follower.conn).Status(t.Context(), &ballastv1.StatusRequest{})
		return s.GetAppliedIndex() > newest && s.GetReady()
	})
	creditThroughDoors(t, second, c, "old0-0", 1_000_000)
	creditThroughDoors(t, second, c, "ann", 100)
}
