package node

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
)

// cloned returns a member's configuration with a copy of its data directory.
func cloned(t *testing.T, c config.Config) config.Config {
	t.Helper()
	clone := filepath.Join(t.TempDir(), "clone")
	eventually(t, "a copy during which no temporary file vanishes", func() bool {
		must(t, os.RemoveAll(clone))
		return exec.CommandContext(t.Context(), "cp", "-a", c.DataDir, clone).Run() == nil
	})
	c.DataDir = clone
	return c
}

// damageTerm damages the name under which a stopped member's raft log keeps its term.
func damageTerm(t *testing.T, c config.Config) {
	t.Helper()
	path := filepath.Join(c.DataDir, "raft", "log.db")
	if c.LogStore == "wal" {
		path = filepath.Join(c.DataDir, "raft", "wal", "wal-meta.db")
	}
	data, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, bytes.ReplaceAll(data, []byte("CurrentTerm"), []byte("CurrentTerN")), 0o600))
}

// dialUnless makes a member fail to reach the addresses that are cut off.
func dialUnless(cutOff func(address string) bool) func(*Options) {
	return func(o *Options) {
		o.Host.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			if cutOff(address) {
				return nil, errors.New("cut off")
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
}

// endsAsDuplicate waits until a clone is refused because of the original.
func endsAsDuplicate(t *testing.T, clone *running, original config.Config) {
	t.Helper()
	defer func() { must(t, clone.conn.Close()) }()
	select {
	case err := <-clone.ended:
		if !isRefused(err, datadir.Duplicate) || !strings.Contains(err.Error(), "answers at "+original.MemberAddress) ||
			strings.Contains(err.Error(), "members remove") {
			t.Fatalf("the clone ended with: %v", err)
		}
	case <-time.After(time.Minute):
		clone.stop()
		t.Fatalf("the clone was not refused: %v", <-clone.ended)
	}
}

func TestCopyOfADiskNeverEvictsARunningMember(t *testing.T) {
	long.Test(t)
	for _, store := range []string{"wal", "boltdb"} {
		t.Run(store, func(t *testing.T) {
			c := withPeers(t)
			var members []*running
			for i := range c {
				c[i].LogStore = store
				members = append(members, start(t, c[i]))
			}
			defer func() {
				for _, r := range members {
					r.end(t)
				}
			}()
			i := 0
			if recorded(t, members...) == members[0] {
				i = 1
			}
			original := c[i]
			// If a member had remembered a clone, the original's next start would be refused.
			restart := func() {
				for _, r := range members {
					if lost := r.status(t).GetRolledBackMembers(); len(lost) > 0 {
						t.Errorf("%s takes %v for rolled back", r.config.Name, lost)
					}
				}
				members[i].end(t)
				members[i] = start(t, original)
				recorded(t, members...)
			}
			sameAddresses := func(o *Options) {
				o.Host.Listen = func(string) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }
			}
			old := cloned(t, original)

			t.Log("the clone has other addresses")
			endsAsDuplicate(t, start(t, at(cloned(t, original), 238)), original)

			t.Log("the clone has a damaged log, and could repair it only with a member that it cannot reach")
			damaged := cloned(t, original)
			damageTerm(t, damaged)
			boots := bootsOf(t, damaged)
			withoutThird := dialUnless(func(address string) bool { return address == c[2].MemberAddress })
			endsAsDuplicate(t, startWith(t, at(damaged, 238), withoutThird), original)
			endsAsDuplicate(t, startWith(t, damaged, sameAddresses), original)
			if after := bootsOf(t, damaged); after != boots {
				t.Errorf("the refused start was counted: %d, then %d", boots, after)
			}

			t.Log("the clone cannot reach the original")
			firewall := dialUnless(func(address string) bool { return address == original.MemberAddress })
			endsAsDuplicate(t, startWith(t, at(cloned(t, original), 238), firewall), original)

			t.Log("the clone has the original's configuration, on another host")
			endsAsDuplicate(t, startWith(t, cloned(t, original), sameAddresses), original)

			t.Log("the clone gets its network after it has started")
			var online atomic.Bool
			late := startWith(t, at(cloned(t, original), 238), dialUnless(func(string) bool { return !online.Load() }))
			eventually(t, "the clone runs", func() bool { return late.status(t).GetRaftState() != ballastv1.RaftState_RAFT_STATE_UNSPECIFIED })
			online.Store(true)
			endsAsDuplicate(t, late, original)
			restart()

			t.Log("an old clone is not told to remove the member")
			endsAsDuplicate(t, startWith(t, old, sameAddresses), original)
			restart()
		})
	}
}

func TestCopyOfTheOnlyMemberIsRefused(t *testing.T) {
	c := initialised(t, loopback(239))
	r := start(t, c)
	defer r.end(t)
	r.status(t)
	_, err := ballastv1.NewOperatorServiceClient(r.conn).Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	clone := at(cloned(t, c), 238)
	boots := bootsOf(t, clone)
	endsAsDuplicate(t, start(t, clone), c)
	if after := bootsOf(t, clone); after != boots {
		t.Errorf("the refused start was counted: %d, then %d", boots, after)
	}
}
