package archive_test

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestARestoreThatWasGivenUp: an operator restores, changes their mind, and starts the old data
// again. The history with the highest epoch then lacks all that follows.
func TestARestoreThatWasGivenUp(t *testing.T) {
	b, target := alone(t), t.TempDir()
	m, once := b.cluster.Member(1), []string{"ballast", "archive", "run", target, "--once"}
	who := []string{target, "--cluster-id", b.cluster.ID.String(), "--name", m.Name}
	b.run(0, once)
	must(t, m.Kill())
	must(t, os.Rename(m.DataDir(), m.DataDir()+".old"))
	b.restoreFirst(who...)
	b.credit(1)
	b.run(0, once)
	b.run(0, []string{"ballast", "archive", "verify", target}, "sound")

	b.destroy()
	must(t, os.Rename(m.DataDir()+".old", m.DataDir()))
	must(t, m.Start())
	b.reconnect()
	last := b.credit(10)
	b.run(0, once)
	b.destroy()
	old := b.cluster.ID.String() + ".0"
	b.run(1, []string{"ballast", "archive", "verify", target}, old+" goes on to", "--history")
	b.run(1, append([]string{"ballastd", "restore", "--config", configOf(m)}, who...), old+" goes on to", "--history")
	if _, got := b.restoreFirst(append(who, "--history", old)...); got != last {
		t.Errorf("restored up to entry %d, want %d", got, last)
	}
}

// TestRestoreIntoAnotherCluster: the archive has another id than the members that it is restored
// into. These must not get two histories either.
func TestRestoreIntoAnotherCluster(t *testing.T) {
	from, target := alone(t), t.TempDir()
	from.run(0, []string{"ballast", "archive", "run", target, "--once"})
	b := connect(t, testcluster.Start(t, testcluster.Options{Peers: true}), false)
	first := b.cluster.Member(1)
	must(t, first.Kill())
	b.run(1, []string{"ballastd", "restore", target, "--config", configOf(first), "--data-dir", filepath.Join(t.TempDir(), "data")},
		"is running", "stop all old members")

	// The second restore differs from the first, so the archiver needs another folder for it.
	for range 2 {
		b.destroy()
		b.restoreFirst(target, "--history", from.cluster.ID.String()+".0")
		b.credit(1)
		b.run(0, []string{"ballast", "archive", "run", target, "--once"})
	}
}

// TestALogThatBeginsAfterASnapshot: such a log gives raft a substitute for the snapshot's own
// entry. An archiver must neither get that, nor be told that it differs from the real one.
func TestALogThatBeginsAfterASnapshot(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	b.archiveOnce(to)
	catalog := b.catalog(to, archive.Keys{})
	end, err := catalog.Check(b.ctx, catalog.Logs[len(catalog.Logs)-1].Name())
	must(t, err)
	m := b.cluster.Member(1)
	b.destroy()
	b.restoreFirst(to.save(t), "--cluster-id", b.cluster.ID.String(), "--name", m.Name)
	b.credit(1)
	s, err := m.Status(b.ctx)
	must(t, err)
	service, err := b.client.Operator().Archive(m.ClientAddress)
	must(t, err)
	read := func(after uint64, sum []byte) error {
		source := &ballastv1.ArchiveSource{ClusterId: s.GetClusterId(), RecoveryEpoch: s.GetRecoveryEpoch()}
		stream, err := service.ReadLog(b.ctx, &ballastv1.ReadLogRequest{Source: source, After: after, AfterSum: sum})
		must(t, err)
		_, err = stream.Recv()
		return err
	}
	if err := read(end.Point.Index-1, nil); status.Code(err) != codes.OutOfRange {
		t.Errorf("the log from the snapshot's own entry on: %v, want OutOfRange", err)
	}
	if err := read(end.Point.Index, end.LastSum); err != nil {
		t.Errorf("the log after the snapshot: %v", err)
	}
}
