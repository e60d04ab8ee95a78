package node

import (
	"strings"
	"time"

	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// ownFacts returns the facts without the comparison with the leader.
func (mo *monitoring) ownFacts() status.Facts {
	applied, _ := mo.machine.Applied()
	f := status.Facts{Raft: status.ReadRaft(mo.raft, mo.id, applied), Disk: mo.diskFacts()}
	f.Load.Operations, f.Load.Bytes, f.Load.Proposals = mo.proposing.coalescer.Load()
	if v := mo.integrity.comparer.Last(); v.Judgement != leader.Undecided {
		f.Verdict = &v
	}
	if mo.TLS != nil {
		c := mo.TLS.Certificate()
		f.CertificateEnds, f.CertificateLife = c.NotAfter, c.NotAfter.Sub(c.NotBefore)
	}
	f.Workers, f.EndingTokens = mo.workers.Known, mo.endingTokens
	if mo.DroppedLines != nil {
		f.DroppedLines = mo.DroppedLines()
	}
	f.Log = mo.logFacts()
	f.Install = mo.snapshotting.staging.facts()
	f.Transfers = mo.transferFacts()
	f.Sent = status.SentFacts(mo.transport.Sent())
	f.Scrub = mo.integrity.scrubFacts()
	f.Snapshots = mo.snapshotting.snapshotFacts()
	f.Journal = mo.backfilling.journalFacts()
	mo.placeHoles(f.Journal)
	memory := mo.memory.monitor.Usage()
	f.Memory = &memory
	f.Precautions = mo.machine.Precautions()
	f.NumbersInDoubt = f.Precautions.HighestLost() > mo.machine.Head().Sequence
	f.Dispute = mo.census.disputeFacts()
	f.Fitness = mo.leadership.verdict()
	f.WriteProblem = mo.leadership.writeProblem()
	mo.forming.formingFacts(&f)
	return f
}

func (mo *monitoring) diskFacts() *status.DiskFacts {
	trial, s := mo.disk.Facts(), mo.room.space.State()
	f := &status.DiskFacts{Writable: trial.Writable, Problem: trial.Problem, Took: trial.Took}
	f.Free, f.Size, f.Room, f.Low, f.Reserved, f.ReserveWanted = s.Free, s.Size, s.Level, s.Low, s.Reserved, s.Reserve
	f.Growth = mo.backfilling.growthFacts()
	return f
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
