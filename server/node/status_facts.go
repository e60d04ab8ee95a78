package node

import (
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/status"
)

// ownFacts returns the facts without the comparison with the leader.
func (mo *monitoring) ownFacts() status.Facts {
	applied, _ := mo.machine.Applied()
	f := status.Facts{Raft: status.ReadRaft(mo.raft, mo.id, applied), Disk: mo.diskFacts(), Calls: mo.calls.Read()}
	f.Load.Operations, f.Load.Bytes, f.Load.Proposals = mo.proposing.coalescer.Load()
	if v := mo.parts.checker.Verdict(); v.Judgement != leader.Undecided {
		f.Verdict = &v
	}
	f.Up = mo.up
	f.ClockAhead = time.Since(mo.timeOfDay())
	if mo.TLS != nil {
		c := mo.TLS.Chain().FirstToEnd()
		f.CertificateEnds, f.CertificateLife = c.NotAfter, c.NotAfter.Sub(c.NotBefore)
		if c.IsCA {
			f.EndingAuthority = c.Subject.String()
		}
	}
	f.Workers, f.Rivals, f.EndingTokens = mo.workers.Known, mo.workers.Rivals, mo.endingTokens
	f.Panics = mo.Panics.Summary()
	if mo.DroppedLines != nil {
		f.DroppedLines = mo.DroppedLines()
	}
	f.Log = mo.logFacts()
	f.Install = mo.snapshotting.staging.Facts()
	f.Refusal = mo.snapshotting.staging.Refusal(applied)
	f.Transfers = mo.transferFacts()
	f.Sent = status.SentFacts(mo.transport.Sent())
	f.Scrub = mo.parts.checker.ScrubFacts()
	f.Snapshots = mo.snapshotting.snapshotFacts()
	f.Journal = mo.parts.backfill.JournalFacts()
	mo.placeHoles(f.Journal)
	memory := mo.memory.monitor.Usage()
	f.Memory = &memory
	f.Counts = mo.counts.Counts()
	f.QuotaExceeded = mo.room.QuotaExceeded()
	f.Precautions = mo.machine.Precautions()
	f.NumbersInDoubt = f.Precautions.HighestLost() > mo.machine.Head().Sequence
	f.RefusedLostNumber = mo.refusedLostNumber()
	f.PricedTopUpsWait = mo.pricedTopUpsWait()
	f.UnservedVersion = mo.unservedVersion()
	f.RenewalsOverdue = mo.machine.Overdue()
	f.Dispute = mo.parts.census.DisputeFacts()
	f.Fitness = mo.leadership.verdict()
	f.WriteProblem = mo.leadership.writeProblem()
	mo.parts.member.AddFacts(&f)
	return f
}

// unservedVersion returns status.Facts.UnservedVersion. Only a leader that has applied its whole
// log knows the version, and the first leader of a new cluster is about to raise it.
func (mo *monitoring) unservedVersion() uint32 {
	term, leads := cluster.Leads(mo.raft)
	if !leads || mo.machine.MarkerTerm() < term || mo.machine.New() {
		return 0
	}
	if version := mo.machine.ClusterVersion(); version < feature.OldestServed {
		return version
	}
	return 0
}

func (mo *monitoring) diskFacts() *status.DiskFacts {
	trial, s := mo.disk.Facts(), mo.room.Space.State()
	f := &status.DiskFacts{Writable: trial.Writable, Untried: trial.Untried, Problem: trial.Problem, Err: trial.Err, Took: trial.Took}
	f.Free, f.Size, f.Room, f.Low, f.Reserved, f.ReserveWanted = s.Free, s.Size, s.Level, s.Low, s.Reserved, s.Reserve
	// Background work reads the facts too. After a panic, they lack only the forecast.
	_ = mo.Panics.Do("forecasting the history's growth", func() error { f.Growth = mo.parts.history.GrowthFacts(); return nil })
	// The wire and the metrics refuse a name that is not UTF-8.
	f.Volume, f.Growth.Volume = strings.ToValidUTF8(s.Volume, "?"), strings.ToValidUTF8(f.Growth.Volume, "?")
	return f
}
