package node

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/transport"
)

// facts collects what every part knows about itself, and the lag behind the leader. It waits only
// for short locks, because every status request and every scrape calls it.
func (n *node) facts() status.Facts {
	if !n.starting.Ended() {
		return n.starting.Facts()
	}
	return n.progress.Facts(n.ownFacts())
}

// ownFacts returns the facts without the comparison with the leader.
func (n *node) ownFacts() status.Facts {
	applied, _ := n.machine.Applied()
	f := status.Facts{Raft: status.ReadRaft(n.raft, n.id, applied), Disk: n.diskFacts()}
	f.Load.Operations, f.Load.Bytes, f.Load.Proposals = n.coalescer.Load()
	if v := n.comparer.Last(); v.Judgement != leader.Undecided {
		f.Verdict = &v
	}
	if n.TLS != nil {
		c := n.TLS.Certificate()
		f.CertificateEnds, f.CertificateLife = c.NotAfter, c.NotAfter.Sub(c.NotBefore)
	}
	f.Log = n.logFacts()
	f.Install = n.staging.facts()
	f.Transfers = n.transferFacts()
	f.Sent = status.SentFacts(n.transport.Sent())
	f.Scrub = n.scrubFacts()
	f.Snapshots = n.snapshotFacts()
	f.Journal = n.journalFacts()
	memory := n.memory.Usage()
	f.Memory = &memory
	f.Dispute = n.disputeFacts()
	if joining := n.awaitsCopy.Load(); joining != nil && onlyVoter(f.Raft) {
		f.AwaitsCopy = true
		f.Joining = *joining
	}
	n.formingFacts(&f)
	return f
}

func (n *node) diskFacts() *status.DiskFacts {
	f, s := n.disk.Facts(), n.space.State()
	f.Free, f.Size, f.Room, f.Low, f.Reserved, f.ReserveWanted = s.Free, s.Size, s.Level, s.Low, s.Reserved, s.Reserve
	return f
}

func (n *node) logFacts() *status.LogFacts {
	st := n.log.Status()
	f := &status.LogFacts{Kind: string(st.Kind), First: st.First, Last: st.Last, Bytes: st.Bytes, Pins: len(st.Pins)}
	if !st.Oldest.IsZero() {
		f.Age = max(time.Since(st.Oldest), 0)
	}
	f.Writes = status.Distribution{Count: st.Writes.Count, Sum: st.Writes.Total, Below: map[time.Duration]uint64{}}
	sum := uint64(0)
	for i, count := range st.Writes.Buckets[:len(st.Writes.Buckets)-1] { // the last one has no bound
		sum += count
		f.Writes.Below[logstore.LatencyBound(i)] = sum
	}
	return f
}

func (n *node) transferFacts() (list []status.TransferFacts) {
	for _, t := range n.transport.Transfers() {
		name, _, _ := strings.Cut(string(t.To), "/")
		list = append(list, status.TransferFacts{
			To: name, Waiting: t.State == transport.TransferWaiting, InstallFacts: installFacts(t.Index, t.Since, t.Progress),
		})
	}
	return list
}

func installFacts(index uint64, since time.Time, p pull.Progress) status.InstallFacts {
	f := status.InstallFacts{
		Index: index, Since: since, Step: p.Phase, PagesTotal: p.PagesTotal, PagesDone: p.PagesDone, PagesReused: p.PagesReused,
		BytesLeader: p.BytesFromLeader, BytesOthers: p.BytesFromOthers, BytesManifest: p.BytesManifest,
	}
	if p.Source != "" {
		name, _, _ := strings.Cut(string(p.Source), "/")
		f.Sources = []string{name}
	}
	return f
}

func (n *node) scrubFacts() (list []status.ScrubFacts) {
	for _, s := range n.scrub.Status() {
		list = append(list, status.ScrubFacts{Part: s.Part, Bytes: s.Bytes, Passes: s.Passes, Last: s.Last, Damaged: s.Found})
	}
	return list
}

func (n *node) snapshotFacts() *status.SnapshotFacts {
	st := n.snapshotter.Status()
	f := &status.SnapshotFacts{
		Taken: st.Taken, Skipped: st.Skipped, Failed: st.Failed, Took: st.Took, Written: st.Bytes,
		Writing: st.Writing, WritingPages: st.Pages, WritingOf: st.OfPages,
	}
	d, ok := n.snapshots.Describe()
	if !ok {
		return f
	}
	f.Index, f.Term, f.Pages, f.Bytes, f.Packs, f.PackBytes = d.Index, d.Term, d.Pages, d.Bytes, len(d.Packs), d.PackBytes
	if info, err := os.Stat(filepath.Join(n.dir.Snapshots(), snapshots.ManifestFile(d.Index, d.Term))); err == nil {
		f.At = info.ModTime()
	}
	return f
}

func (n *node) journalFacts() *status.JournalFacts {
	f := &status.JournalFacts{}
	n.machine.Read(func(s *ledger.State) {
		f.Entries, f.Bytes = s.Sequence()-s.Beginning().Sequence, s.JournalBytes()-s.Beginning().Bytes
	})
	p := n.backfill.Progress()
	f.Holes, f.MissingEntries, f.MissingBytes, f.Filled = p.Holes, p.Entries, p.Bytes, p.Fetched
	f.Source, _, _ = strings.Cut(p.From, "/")
	f.Unindexed = n.machine.Unindexed()
	if err := n.machine.IndexErr(); err != nil {
		f.IndexProblem = err.Error()
	}
	return f
}
