//go:build compat

package compat

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TestStoredCompressedHistory reads a journal whose first segment 0.5.0 has compressed.
func TestStoredCompressedHistory(t *testing.T) {
	parallel(t)
	s := v050.startStored(t, "compressed.tar.xz", time.Date(2027, 1, 5, 15, 39, 30, 0, time.UTC))
	want := readFile(t, filepath.Join(s.dir, "entries.csv"))
	s.compareCSV("entries.csv", want, "export", "entries", "-")
	s.raise()
	repeat := s.stamped("credit", "bulk", "0.01", "--id", "credit-1", "--reference", fmt.Sprintf("%0128d", 1))
	if out := s.run(repeat...); !strings.Contains(out, "applied before") {
		t.Errorf("the repeat of a credit in the compressed segment: %s", out)
	}
}

// TestCompressedHistory lets the previous release write and compress a segment of the full size.
// This tree's program must read the same entries from it, and so must a new member that has copied
// the history from the released one.
func TestCompressedHistory(t *testing.T) {
	parallel(t)
	old, current := previousPrograms(t), newPrograms()
	u := upgrade{t: t, cluster: testcluster.Start(t, testcluster.Options{Members: 2, Idle: 1, Program: old.ballastd()})}
	writer, copier := u.cluster.Member(1), u.cluster.Member(2)
	c, err := client.New([]string{writer.ClientAddress})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	u.client = c
	u.keepLittleLog()
	u.fillSegment()
	_, err = c.Operator().TakeSnapshot(u.ctx())
	must(t, err)
	must(t, testcluster.Until(u.ctx(), "the first segment is compressed", func(context.Context) error {
		return firstSegmentCompressed(writer)
	}))

	exported := func(p programs, m *testcluster.Member) (digest [sha256.Size]byte) {
		must(t, testcluster.Until(u.ctx(), m.Name+" exports its history", func(ctx context.Context) error {
			text, err := try(ctx, "", []string{"BALLAST_ENDPOINTS=" + writer.ClientAddress}, p.ballast(),
				"export", "entries", "-", "--member", m.Name)
			rows, _, _ := strings.Cut(text, "# whole") // the last line has the log's index
			digest = sha256.Sum256([]byte(rows))
			return err
		}))
		return digest
	}
	want := exported(old, writer)

	must(t, copier.Kill())
	copier.SetProgram(current.ballastd())
	must(t, copier.Start())
	must(t, u.cluster.Join(u.ctx(), copier, false))
	if exported(old, copier) != want {
		t.Error("a new member has other entries than the released one that it copied")
	}

	must(t, writer.Stop(u.ctx()))
	writer.SetProgram(current.ballastd())
	must(t, writer.Start())
	if exported(old, writer) != want {
		t.Error("the upgraded member has other entries than before")
	}
	must(t, u.cluster.WaitEqual(u.ctx()))
}

// fillSegment credits an account until the entries exceed a segment.
func (u *upgrade) fillSegment() {
	u.t.Helper()
	_, err := u.client.CreateLedger(u.ctx(), "usd", "USD", 2)
	must(u.t, err)
	_, err = u.client.CreateAccount(u.ctx(), "bulk", "usd", client.Limits{})
	must(u.t, err)
	const entryBytes = limits.Reference + 64 // at least
	for written := 0; written*entryBytes <= journal.DefaultSegmentBytes; {
		ops := make([]*ballastv1.Operation, 1000)
		for i := range ops {
			written++
			ops[i] = client.NewCredit("bulk", int64(written), client.WithReference(fmt.Sprintf("%0*d", limits.Reference, written)))
		}
		_, err := u.client.Submit(u.ctx(), ops...)
		must(u.t, err)
	}
}

// firstSegmentCompressed checks the format version in the header: see fsm/journal/README.md.
func firstSegmentCompressed(m *testcluster.Member) error {
	file, err := os.Open(filepath.Join(m.DataDir(), "journal", fmt.Sprintf("%020d.journal", 1)))
	if err != nil {
		return err
	}
	defer file.Close()
	var header [12]byte
	if _, err := io.ReadFull(file, header[:]); err != nil {
		return err
	}
	if binary.LittleEndian.Uint32(header[8:]) != 2 {
		return errors.New("it is plain")
	}
	return nil
}
