package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/transport"
)

// survivor makes the data directory of a stopped member with money. The other two of its three
// members are lost.
func survivor(t *testing.T, host string, deposits int) config.Config {
	t.Helper()
	c := initialised(t, host)
	r := start(t, c)
	r.status(t)
	_, err := ballastv1.NewOperatorServiceClient(r.conn).Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	r.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 6}},
	})
	r.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{Account: "alice", Ledger: "usd"}},
	})
	for range deposits {
		r.do(t, &ballastv1.Operation{Kind: &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: "alice", Amount: 7}}})
	}
	r.waitServing(t)
	r.end(t)
	// Two more voters, at unused addresses.
	appendConfiguration(t, c.DataDir, func(self raft.Server) []raft.Server {
		return []raft.Server{
			self,
			{ID: transport.ServerID("node-2", uuid.New()), Address: raft.ServerAddress(testaddr.Of(loopback(254), 7411))},
			{ID: transport.ServerID("node-3", uuid.New()), Address: raft.ServerAddress(testaddr.Of(loopback(254), 7412))},
		}
	})
	return c
}

func appendConfiguration(t *testing.T, dir string, servers func(self raft.Server) []raft.Server) {
	t.Helper()
	s, err := offline.Survey(dir, hclog.NewNullLogger())
	must(t, err)
	log, err := logstore.Open(logstore.Options{
		Dir: filepath.Join(dir, "raft"), Kind: logstore.WAL, Logger: hclog.NewNullLogger(), Fatal: func(error) {},
	})
	must(t, err)
	must(t, log.StoreLog(&raft.Log{
		Index: s.Index + 1, Term: s.Term, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers(s.Members[0])}),
	}))
	must(t, log.Close())
}

func plan(t *testing.T, c config.Config, cut func(string, bool) error) *offline.Recovery {
	t.Helper()
	options := recoverOptions(c)
	options.Cut = cut
	r, err := offline.PlanRecovery(t.Context(), options)
	must(t, err)
	return r
}

// wantServing starts a member and requires that it leads alone with all its money.
func wantServing(t *testing.T, c config.Config, posted int64, epoch uint64) {
	t.Helper()
	r := start(t, c)
	defer r.end(t)
	r.waitServing(t)
	var accounts *ballastv1.GetAccountsResponse
	eventually(t, "a read", func() bool { // a new leader is not ready at once
		var err error
		accounts, err = ballastv1.NewMoneyServiceClient(r.conn).GetAccounts(t.Context(), &ballastv1.GetAccountsRequest{Ids: []string{"alice"}})
		if status.Code(err) == codes.Unavailable {
			return false
		}
		must(t, err)
		return true
	})
	if s := r.status(t); len(s.Members) != 1 || s.RecoveryEpoch != epoch || accounts.Accounts[0].Posted != posted {
		t.Fatalf("recovered: members %v, epoch %d, want %d, accounts %v, want %d", s.Members, s.RecoveryEpoch, epoch, accounts, posted)
	}
}

// A recovery may be interrupted before or after any durable step. No member of the old epoch can
// then lead alone, the old data is kept, and the recovery can be repeated.
func TestRecoveryCutShortAnywhere(t *testing.T) {
	long.Test(t)
	errCut := errors.New("cut short")
	steps := []string{"keep a copy of the current data", "write the new recovery epoch", "append the configuration of one member"}
	c := survivor(t, loopback(20), 3)
	pristine := t.TempDir()
	must(t, os.CopyFS(filepath.Join(pristine, "data"), os.DirFS(c.DataDir)))
	for i, step := range steps {
		for _, after := range []bool{false, true} {
			t.Run(fmt.Sprint(step, ", behind it ", after), func(t *testing.T) {
				dir := c
				dir.DataDir = filepath.Join(t.TempDir(), "data")
				must(t, os.CopyFS(dir.DataDir, os.DirFS(filepath.Join(pristine, "data"))))
				must(t, os.Chmod(dir.DataDir, 0o700))
				r := plan(t, dir, func(at string, behind bool) error {
					if at == step && behind == after {
						return errCut
					}
					return nil
				})
				_, err := r.Do(t.Context(), r.Phrase(offline.Recover))
				if !errors.Is(err, errCut) {
					t.Fatal(err)
				}
				s, err := offline.Survey(dir.DataDir, hclog.NewNullLogger())
				must(t, err)
				changed := i > 1 || i == 1 && after
				if kept, err := filepath.Glob(filepath.Join(dir.DataDir, "before-recovery-*")); err != nil || changed && len(kept) != 1 {
					t.Errorf("changed %v, kept %v, %v", changed, kept, err)
				}
				if len(s.Members) == 1 && s.Identity.RecoveryEpoch == 0 {
					t.Fatal("a member of the old epoch would lead alone")
				}
				again := plan(t, dir, nil)
				done, err := again.Do(t.Context(), again.Phrase(offline.Recover))
				must(t, err)
				if i == 2 && after { // the other cases repeat the same steps
					wantServing(t, dir, 21, done.Epoch)
				}
			})
		}
	}
}

// A recovery keeps the old data and continues with all of it. Without the phrase, nothing happens.
func TestRecovery(t *testing.T) {
	c := survivor(t, loopback(21), 2)
	before := contents(t, c.DataDir)
	for _, name := range []string{resources.FileName, resources.StartFileName} { // these only reserve disk space
		delete(before, filepath.Join(c.DataDir, name))
	}
	r := plan(t, c, nil)
	if !strings.Contains(r.Lost(), "node-2/") || !strings.Contains(r.Lost(), testaddr.Of(loopback(254), 7412)) {
		t.Errorf("given up: %s", r.Lost())
	}
	right := r.Phrase(offline.Recover)
	for _, phrase := range []string{"", "yes", strings.ToUpper(right), right + " ", r.Phrase(offline.SetAside), r.Phrase(offline.GiveUp)} {
		if _, err := r.Do(t.Context(), phrase); !errors.Is(err, offline.ErrPhrase) {
			t.Errorf("phrase %q: %v", phrase, err)
		}
	}
	done, err := r.Do(t.Context(), right)
	must(t, err)
	epoch := done.Epoch
	// The members of an earlier restore that was given up must not count as the later history.
	if hours := uint64(time.Since(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)) / time.Hour); epoch>>32 < hours {
		t.Errorf("epoch %d is below that of an earlier restore", epoch)
	}
	kept := contents(t, filepath.Join(c.DataDir, fmt.Sprint("before-recovery-", epoch)))
	if len(kept) != len(before) {
		t.Errorf("kept %d files of %d", len(kept), len(before))
	}
	for path, sum := range before {
		below, err := filepath.Rel(c.DataDir, path)
		must(t, err)
		if kept[filepath.Join(c.DataDir, fmt.Sprint("before-recovery-", epoch), below)] != sum {
			t.Errorf("%s was not kept as it was", below)
		}
	}
	if log, err := os.ReadFile(filepath.Join(c.DataDir, "audit", "audit.log")); !strings.Contains(string(log), `"call":"Recover"`) {
		t.Errorf("the audit log does not have the recovery: %s, %v", log, err)
	}
	wantServing(t, c, 14, epoch)
	// It can be repeated later if necessary, and the earlier copy stays.
	appendConfiguration(t, c.DataDir, func(self raft.Server) []raft.Server {
		address := raft.ServerAddress(testaddr.Of(loopback(254), 7419))
		return []raft.Server{self, {ID: transport.ServerID("node-9", uuid.New()), Address: address}}
	})
	r = plan(t, c, nil)
	done, err = r.Do(t.Context(), r.Phrase(offline.Recover))
	must(t, err)
	second := done.Epoch
	if second <= epoch {
		t.Errorf("epoch %d after %d", second, epoch)
	}
	wantServing(t, c, 14, second)
	if again := contents(t, filepath.Join(c.DataDir, fmt.Sprint("before-recovery-", epoch))); len(again) != len(kept) {
		t.Errorf("of what was kept first, %d files of %d are left", len(again), len(kept))
	}
}

// Everything that prevents a recovery is found before anything is changed.
func TestRecoveryRefused(t *testing.T) {
	c := survivor(t, loopback(22), 1)
	further := c
	further.DataDir = filepath.Join(t.TempDir(), "data")
	must(t, os.CopyFS(further.DataDir, os.DirFS(c.DataDir)))
	must(t, os.Chmod(further.DataDir, 0o700))
	appendConfiguration(t, further.DataDir, func(self raft.Server) []raft.Server { return []raft.Server{self} })
	foreign := initialised(t, loopback(23))
	for name, row := range map[string]struct {
		dir     string
		compare []string
		says    string
	}{
		"one that has more": {c.DataDir, []string{further.DataDir}, "recover that member instead"},
		"another cluster's": {c.DataDir, []string{foreign.DataDir}, "this member has no data"},
		"nothing there":     {foreign.DataDir, nil, "this member has no data"},
		"missing":           {c.DataDir + "x", nil, "nothing there"},
	} {
		of := c
		of.DataDir = row.dir
		_, err := offline.PlanRecovery(t.Context(), recoverOptions(of, row.compare...))
		if err == nil || !strings.Contains(err.Error(), row.says) {
			t.Errorf("%s: %v, want %q", name, err, row.says)
		}
	}
	if r, err := offline.PlanRecovery(t.Context(), recoverOptions(further, c.DataDir)); err != nil || len(r.Compared) != 1 {
		t.Errorf("the one that has more: %v", err)
	}
}

func recoverOptions(c config.Config, compare ...string) offline.RecoverOptions {
	options := Options{Config: c, Logger: hclog.NewNullLogger()}.RecoverOptions()
	options.Compare = compare
	return options
}
