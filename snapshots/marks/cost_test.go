package marks

import (
	"crypto/sha256"
	"encoding/base64"
	"flag"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/testing/long"
)

var costAccounts = flag.Int("accounts", 30_000, "number of accounts in TestSnapshotsCostWhatChanged")

// customer returns an id like Stripe's.
func customer(n int) []byte {
	sum := sha256.Sum256(account(n))
	return base64.RawURLEncoding.AppendEncode([]byte("cus_"), sum[:18])
}

// TestSnapshotsCostWhatChanged counts all new files, for long enough that patches outgrow their
// limit and packs are rewritten.
func TestSnapshotsCostWhatChanged(t *testing.T) {
	long.Test(t)
	for name, id := range map[string]func(int) []byte{"numbered": account, "like Stripe's": customer} {
		t.Run(name, func(t *testing.T) {
			m, n := alone(t), *costAccounts
			m.endMarks()
			must(t, m.raft.Apply(proposal.EncodeRaiseVersion(now(), format.Version1, format.Version5), time.Minute).Error())
			m.applyMany(n, func(i int) format.Operation {
				return format.Operation{Kind: format.KindCreateAccount, Credit: id(accounts + i), Ledger: []byte("usd")}
			})
			whole := m.snapshotBytes()
			d, _ := m.kept.Describe()
			if plain := d.Pages * page.Size; plain < 200*n || whole > plain/3 {
				t.Errorf("%d bytes for %d of pages", whole, plain)
			}
			rng := rand.New(rand.NewPCG(1, 1))
			var costs []int
			for range 50 {
				m.applyMany(n/100, func(int) format.Operation {
					return format.Operation{Kind: format.KindCredit, Credit: id(accounts + rng.IntN(n)), Amount: 1 + rng.Int64N(100_000)}
				})
				costs = append(costs, m.snapshotBytes()/(n/100))
				if d, _ := m.kept.Describe(); d.PackBytes > 2*d.Bytes+24*uint64(len(d.Packs)) {
					t.Fatalf("%d bytes of packs for %d that are live", d.PackBytes, d.Bytes)
				}
			}
			t.Logf("whole: %d bytes for %d of pages; then, a change: %v", whole, d.Pages*page.Size, costs)
			if slices.Max(costs) > 1000 {
				t.Error("more than 1,000 bytes a change")
			}
			if _, _, list := m.pages(); len(list) < d.Pages {
				t.Errorf("%d pages are read back", len(list))
			}
		})
	}
}

func (m *member) entries() (n uint64) {
	m.machine.Read(func(s *ledger.State) { n = s.Sequence() })
	return n
}

func (m *member) applyMany(n int, operation func(int) format.Operation) {
	before := m.entries()
	for from := 0; from < n; from += 1000 {
		ops := make([]format.Operation, min(1000, n-from))
		for i := range ops {
			ops[i] = operation(from + i)
			ops[i].ID = []byte(uuid.NewV7().String())
			ops[i].Searched = now()
		}
		must(m.t, m.apply(ops...))
	}
	if got := m.entries() - before; got != uint64(n) {
		m.t.Fatalf("%d of %d operations took effect", got, n)
	}
}

// snapshotBytes takes a snapshot and returns the size of its new files.
func (m *member) snapshotBytes() (bytes int) {
	before, err := m.disk.ReadDir(keptDir)
	must(m.t, err)
	_, err = m.cadence.Take(m.t.Context(), 0)
	must(m.t, err)
	after, err := m.disk.ReadDir(keptDir)
	must(m.t, err)
	for _, name := range after {
		if !slices.Contains(before, name) {
			bytes += len(m.disk.Bytes(path.Join(keptDir, name)))
		}
	}
	return bytes
}

func TestCompressedSnapshotsAreDueSooner(t *testing.T) {
	for w, want := range map[fsm.SnapshotStats]Reason{
		{ClusterVersion: 4, LogBytes: 128 << 20, SnapshotBytes: 1500 << 20}: NotDue,
		{ClusterVersion: 5, LogBytes: 128 << 20, SnapshotBytes: 1500 << 20}: Weight,
		{ClusterVersion: 5, LogBytes: 128 << 20, SnapshotBytes: 1600 << 20}: NotDue,
		{ClusterVersion: 5, LogBytes: 100 << 20, SnapshotBytes: 400 << 20}:  NotDue,
	} {
		if got := Due(w, upkeep.Default(), 0); got != want {
			t.Errorf("%+v: %q, want %q", w, got, want)
		}
	}
}
