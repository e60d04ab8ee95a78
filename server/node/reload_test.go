package node

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/integrity"
	"github.com/ballastdb/ballast/server/offline"
)

// liveHeap returns the bytes that the last collection found in use.
func liveHeap() uint64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64()
}

// createAccounts creates accounts, and takes a snapshot. It returns the snapshot's index.
func createAccounts(t *testing.T, c *client.Client, prefix string, thousands int) uint64 {
	t.Helper()
	for batch := range thousands {
		ops := make([]*ballastv1.Operation, 1000)
		for i := range ops {
			ops[i] = client.NewCreateAccount(fmt.Sprint(prefix, batch, "-", i), "usd", client.Limits{})
		}
		_, err := c.Submit(t.Context(), ops...)
		must(t, err)
	}
	taken, err := c.Operator().TakeSnapshot(t.Context())
	must(t, err)
	return taken
}

// leftBehind starts a leader, and returns a stopped follower that has so many thousand accounts.
// The follower needs the leader's snapshot, which has twice as many, at the index newest.
func leftBehind(t *testing.T, host, thousands int, change func(*Options)) (second config.Config, newest uint64) {
	t.Helper()
	leader := start(t, initialised(t, loopback(host)))
	t.Cleanup(func() { leader.end(t) })
	cluster := uuid.MustParse(leader.status(t).GetClusterId())
	c, err := client.New([]string{leader.config.ClientAddress}, client.WithTimeout(time.Minute))
	must(t, err)
	defer c.Close()
	must(t, membership.Bootstrap(t.Context(), c.Operator(), leader.config.OperatorAddress))
	_, err = c.Operator().SetSettings(t.Context(), &ballastv1.Settings{
		LogRetentionBytes: new(uint64(upkeep.MinLogBytes)), LogPinBytes: new(uint64(upkeep.MinLogBytes)),
		LogRetentionTime: durationpb.New(upkeep.MinRetentionTime),
	})
	must(t, err)
	leader.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 6}},
	})

	second = initialised(t, loopback(host+1))
	second.DataDir = filepath.Join(t.TempDir(), "data")
	_, err = offline.Init(second.DataDir, offline.NewMember{ClusterID: cluster, Name: "node-2"}, "wal", hclog.NewNullLogger())
	must(t, err)
	follower := startWith(t, second, change)
	_, err = membership.Add(t.Context(), c.Operator(), second.OperatorAddress, true, membership.Silent)
	must(t, err)
	old := createAccounts(t, c, "old", thousands)
	eventually(t, "the follower's snapshot", func() bool { return follower.status(t).GetSnapshot().GetIndex() >= old })
	follower.end(t)
	createAccounts(t, c, "new", thousands/2)
	newest = createAccounts(t, c, "newest", thousands/2)
	eventually(t, "a trimmed log", func() bool { return leader.status(t).GetLog().GetFirstIndex() > old+uint64(thousands/2) })
	return second, newest
}

func TestMemberSaysWhyItRefusesASnapshotAndCountsItsReload(t *testing.T) {
	configured := func(o *Options, level string) { o.Values = []config.Value{{Key: "log_level", Text: level}} }
	second, newest := leftBehind(t, 82, 20, func(o *Options) { configured(o, "info") })
	var limit atomic.Uint64
	limit.Store(1 << 20)
	follower := startWith(t, second, func(o *Options) {
		configured(o, "warn")
		o.Host.NoSecondState = true
		o.Host.MemoryLimit = func() resources.MemoryLimit { return resources.MemoryLimit{Bytes: limit.Load(), From: "the test"} }
	})
	defer follower.end(t)
	var found []conditions.Condition
	eventually(t, "the refusal", func() bool {
		found = conditions.Of(follower.status(t))
		return slices.ContainsFunc(found, conditions.SnapshotRefused.Is)
	})
	said := fmt.Sprint(found)
	if !strings.Contains(said, "does not fit in this member's memory") || strings.Contains(said, "let it continue") {
		t.Errorf("the member says %s", said)
	}

	limit.Store(8 << 30)
	var s *ballastv1.StatusResponse
	eventually(t, "the leader's state", func() bool {
		s, _ = ballastv1.NewOperatorServiceClient(follower.conn).Status(t.Context(), &ballastv1.StatusRequest{})
		return s.GetAppliedIndex() >= newest && s.GetPhase() == ballastv1.Phase_PHASE_SERVING
	})
	if slices.ContainsFunc(conditions.Of(s), conditions.SnapshotRefused.Is) || !slices.Equal(s.GetDrift(), []string{"log_level"}) {
		t.Errorf("after the reload, the member should report only its changed configuration: %s", s.GetState())
	}
	if _, text := visit(t, second.OperatorAddress, "/metrics"); !strings.Contains(text, "\nballast_snapshot_reloads_total 1\n") {
		t.Error("the metrics do not count the reload")
	}
}

// A whole member, which has served metrics and a stream, frees its state before it loads the next
// one, and passes the probe of liveness meanwhile.
func TestReloadFreesTheOldStateFirst(t *testing.T) {
	slow.Test(t)
	const thousands = 100
	second, newest := leftBehind(t, 80, thousands, func(*Options) {})

	disk := newStagingGate()
	freed, load := make(chan uint64), make(chan struct{})
	follower := startWith(t, second, func(o *Options) {
		o.Host.NoSecondState, o.Host.FS = true, disk
		o.Host.Collect = func(collected func() bool) bool {
			if !collect(collected) {
				return false
			}
			freed <- liveHeap()
			<-load
			return true
		}
	})
	defer follower.end(t)
	<-disk.reached
	follower.status(t)
	waitPage(t, second.OperatorAddress, "/metrics", http.StatusOK)
	watch, err := grpc_health_v1.NewHealthClient(follower.conn).Watch(t.Context(), &grpc_health_v1.HealthCheckRequest{})
	must(t, err)
	_, err = watch.Recv()
	must(t, err)
	collect(func() bool { return true })
	before := liveHeap()
	close(disk.open)

	const accountBytes = 128
	select {
	case after := <-freed:
		t.Logf("the heap went from %d to %d bytes", before, after)
		if after+thousands*1000*accountBytes > before {
			t.Error("the old state is still in memory")
		}
	case <-time.After(time.Minute):
		t.Fatal("the old state was not collected")
	}
	waitPage(t, second.OperatorAddress, "/livez", http.StatusOK)
	if code, text := visit(t, second.OperatorAddress, "/readyz"); code == http.StatusOK || !strings.Contains(text, "is starting") {
		t.Errorf("before the load: %d %s", code, text)
	}
	close(load)
	eventually(t, "the leader's state", func() bool { return follower.status(t).GetAppliedIndex() >= newest })
}

// stagingGate is a disk that holds up the creation of a staging area until it is opened.
type stagingGate struct {
	vfs.OS
	reached, open chan struct{}
	once          sync.Once
}

func newStagingGate() *stagingGate {
	return &stagingGate{reached: make(chan struct{}), open: make(chan struct{})}
}

func (g *stagingGate) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if filepath.Ext(name) == ".staged" {
		g.once.Do(func() { close(g.reached) })
		<-g.open
	}
	return g.OS.OpenFile(name, flag, perm)
}

// A snapshot that never loads takes the member out of the cluster less and less often.
func TestFailedReloadsAreRepeatedLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r reloads
		bad := errors.New("a bad snapshot")
		tries := 0
		for end := time.Now().Add(3 * time.Hour); time.Now().Before(end); time.Sleep(time.Second) {
			if err := r.postponed(); err == nil {
				tries++
				r.noteResult(bad)
			} else if !errors.Is(err, bad) {
				t.Fatalf("the refusal lacks its reason: %v", err)
			}
		}
		if tries != 13 {
			t.Errorf("%d tries in three hours, want 13", tries)
		}
		r.noteResult(nil)
		must(t, r.postponed())
	})
}

// A staged snapshot would wipe the log. So it is not loaded if the log has reached it meanwhile, or
// if a recovery has begun another history.
func TestStagedSnapshotIsNotLoadedOverNewerData(t *testing.T) {
	manifest, _ := streamAt(t, 9)
	for name, change := range map[string]func(*base){
		"the log has grown": func(f *base) { must(t, f.cache.StoreLogs(markers(1, 9))) },
		"a recovery":        func(f *base) { f.identity.Epoch++ },
	} {
		f := newBase(t)
		f.reloads = &reloads{}
		f.reload(manifest)
		change(f)
		// The loader would panic without its data directory.
		if f.loadStaged(t.Context(), integrity.LoaderConfig{}) || f.reloads.manifest != nil {
			t.Errorf("%s: the snapshot is loaded, or stays to be loaded", name)
		}
	}
}
