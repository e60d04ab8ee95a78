package integrity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/integrity/repair"
	"github.com/ballastdb/ballast/snapshots"
)

const (
	// inspectReport is how much is read between two progress reports.
	inspectReport = 16 << 20
	// maxFindings bounds the findings in a report, because a broken disk could damage every page.
	maxFindings = 1000

	runningRepairsSnapshot = "nothing: the member replaces the snapshot with a new one from its memory; " +
		"check that with ballast snapshot verify, and if it finds new damage, replace the disk (docs/runbooks/disk-replaced.md)"
	runningRepairsJournal = "run ballast status: the member fetches these entries if another member has them; with 0 copies of the " +
		"history, see " + copies.Runbook + "; statements that need them are refused meanwhile; balances are correct"
	runningRepairsLog = "the member rewrites its log, after a snapshot if it needs one; " +
		"run ballast snapshot verify again before you restart it, and if the damage stays, see docs/runbooks/damaged.md"
)

// Inspect implements operator.Inspector. Damage that it finds is repaired like damage that the
// scrub finds.
func (i *Checker) Inspect(ctx context.Context, verify bool, progress func(read, of uint64) error) (*ballastv1.SnapshotReport, error) {
	report := i.describe()
	if verify {
		if err := i.read(ctx, report, progress); err != nil {
			return nil, err
		}
		if err := i.readLog(report); err != nil {
			return nil, err
		}
	}
	for _, h := range i.cfg.Machine.JournalHoles() {
		found(report, "", fmt.Sprintf("entries %d to %d of the journal are missing", h.After.Sequence+1, h.Until.Sequence), runningRepairsJournal)
	}
	return report, nil
}

// describe returns the report before anything is read.
func (i *Checker) describe() *ballastv1.SnapshotReport {
	end, beginning := i.cfg.Machine.JournalEnd(), i.cfg.Machine.Beginning()
	report := &ballastv1.SnapshotReport{
		Member: i.cfg.Dir.Identity().Name, JournalEntries: end.Sequence - beginning.Sequence, JournalBytes: end.Bytes - beginning.Bytes,
	}
	d, ok := i.cfg.Snapshots.Describe()
	if !ok {
		return report
	}
	report.Digest = d.Digest
	report.Snapshot = &ballastv1.SnapshotStatus{
		Index: d.Index, Term: d.Term, Pages: uint64(d.Pages), Bytes: d.Bytes, Packs: uint32(len(d.Packs)), PackBytes: d.PackBytes,
	}
	for _, t := range d.Tables {
		report.Tables = append(report.Tables, &ballastv1.SnapshotTable{
			Table: uint32(t.ID), Pages: uint64(t.Pages), Bytes: t.Bytes, NewestIndex: t.Newest, RecordBytes: t.RecordBytes,
		})
	}
	for _, p := range d.Packs {
		report.Packs = append(report.Packs, &ballastv1.SnapshotPack{Pack: p.Number, Length: p.Length, Pages: uint64(p.Pages), Bytes: p.Bytes})
	}
	return report
}

// read reads the snapshot and the journal completely, at the pace for bulk data.
func (i *Checker) read(ctx context.Context, report *ballastv1.SnapshotReport, progress func(read, of uint64) error) error {
	of, read, told := report.GetSnapshot().GetBytes()+report.GetJournalBytes(), uint64(0), uint64(0)
	for _, part := range []repair.Part{i.cfg.Snapshots.Store.Scrub(), i.cfg.Machine.JournalScrub()} {
		for more := true; more; {
			bytes, goesOn, err := part.Next(ctx)
			more = goesOn
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if vfs.IsDamage(err) {
				i.damage(report, part.Name(), err)
			} else if err != nil {
				return fmt.Errorf("the files could not be read, so it is unknown whether they are damaged: %w", err)
			}
			if err := i.cfg.Pace(ctx, bytes); err != nil {
				return err
			}
			if read += uint64(bytes); read-told < inspectReport {
				continue
			}
			told = read
			if err := progress(read, max(of, read)); err != nil {
				return err
			}
		}
	}
	return progress(read, read)
}

// readLog reads the part of the raft log that a start needs.
func (i *Checker) readLog(report *ballastv1.SnapshotReport) error {
	log := i.cfg.Log
	err := cmp.Or(log.Verify(i.cfg.Snapshots.NewestIndex()), log.VerifyMetadata(), log.VerifyEnd())
	if !log.NoteDamage(err) {
		return err
	}
	found(report, "", err.Error(), runningRepairsLog)
	return nil
}

// damage reports damage and starts its repair.
func (i *Checker) damage(report *ballastv1.SnapshotReport, part string, err error) {
	i.foundDamage(part, err)
	var file *snapshots.DamagedError
	switch {
	case errors.As(err, &file) && file.Page != nil:
		found(report, file.File, fmt.Sprintf("page %d of table %d: %v", file.Page.Number, file.Page.Table, file.Reason), runningRepairsSnapshot)
	case errors.As(err, &file):
		found(report, file.File, fmt.Sprint(file.Reason), runningRepairsSnapshot)
	case errors.Is(err, journal.ErrCorrupt):
		found(report, "", err.Error(), runningRepairsJournal)
	default:
		found(report, "", err.Error(), "check the member's log (journalctl -u ballastd on its host): the file or the disk may be damaged")
	}
}

// found adds a finding, unless the report has maxFindings.
func found(report *ballastv1.SnapshotReport, file, what, do string) {
	if len(report.Findings) == maxFindings {
		return
	}
	if file != "" {
		file = filepath.Base(file)
	}
	report.Findings = append(report.Findings, &ballastv1.SnapshotFinding{File: file, What: what, Do: do})
}
