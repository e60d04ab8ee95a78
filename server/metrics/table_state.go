package metrics

import (
	"math"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/status"
)

// snapshotTable is about the snapshots that this member takes.
func snapshotTable() []scrapedMetric {
	of := func(value func(s *status.SnapshotFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if f.Snapshots != nil {
				tell(value(f.Snapshots))
			}
		}
	}
	return []scrapedMetric{
		gauge("ballast_snapshot_index", "Log index of this member's newest snapshot; 0 if there is none.",
			of(func(s *status.SnapshotFacts) float64 { return float64(s.Index) })),
		gauge("ballast_snapshot_age_seconds", "Seconds since the newest snapshot was completed. Missing if there is none.",
			func(f *status.Facts, tell emitFunc) {
				if f.Snapshots == nil {
					return
				}
				if seconds, known := age(f.Snapshots.At); known {
					tell(seconds)
				}
			}),
		gauge("ballast_snapshot_pages", "Pages in the newest snapshot.", of(func(s *status.SnapshotFacts) float64 { return float64(s.Pages) })),
		gauge("ballast_snapshot_bytes", "Size in bytes of the newest snapshot's pages on disk.",
			of(func(s *status.SnapshotFacts) float64 { return float64(s.Bytes) })),
		gauge("ballast_snapshot_packs", "Pack files that contain the newest snapshot's pages.",
			of(func(s *status.SnapshotFacts) float64 { return float64(s.Packs) })),
		gauge("ballast_snapshot_pack_bytes", "Size in bytes of the newest snapshot's pack files, including outdated pages in them. "+
			"At most twice ballast_snapshot_bytes plus one pack.", of(func(s *status.SnapshotFacts) float64 { return float64(s.PackBytes) })),
		counter("ballast_snapshots_taken_total", "Snapshots that this member has taken since it started.",
			of(func(s *status.SnapshotFacts) float64 { return float64(s.Taken) })),
		counter("ballast_snapshots_failed_total", "Snapshots that failed since this member started. "+
			"It tries again at the next snapshot mark in the log.", of(func(s *status.SnapshotFacts) float64 { return float64(s.Failed) })),
		counter("ballast_snapshots_skipped_total", "Snapshots skipped since this member started, "+
			"because the previous one was still being written or one was being received.", of(func(s *status.SnapshotFacts) float64 {
			return float64(s.Skipped)
		})),
		counter("ballast_snapshot_write_delay_seconds_total", "Seconds that writes have waited for snapshots since this member started, "+
			"because there was little memory for the records that changed meanwhile.",
			of(func(s *status.SnapshotFacts) float64 { return s.Delay.Seconds() })),
		counter("ballast_snapshot_reloads_total", "Times that this process has stopped its member to load the leader's snapshot, "+
			"because there was no memory for two states.", of(func(s *status.SnapshotFacts) float64 { return float64(s.Reloads) })),
		gauge("ballast_snapshot_last_bytes", "Bytes written for the last snapshot: the pages that changed since the one before. "+
			"0 if none was taken since the start.", of(func(s *status.SnapshotFacts) float64 { return float64(s.Written) })),
		gauge("ballast_snapshot_last_seconds", "Seconds that it took to write the last snapshot. 0 if none was taken since the start.",
			of(func(s *status.SnapshotFacts) float64 { return s.Took.Seconds() })),
	}
}

// integrityTable is about whether stored data is still what was written, and about its disk.
func integrityTable() []scrapedMetric {
	journal := func(value func(j *status.JournalFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if f.Journal != nil {
				tell(value(f.Journal))
			}
		}
	}
	scrub := func(value func(s *status.ScrubFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			for i := range f.Scrub {
				tell(value(&f.Scrub[i]), f.Scrub[i].Part)
			}
		}
	}
	disk := func(value func(d *status.DiskFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if f.Disk != nil {
				tell(value(f.Disk))
			}
		}
	}
	space := func(value func(d *status.DiskFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if spaceIsKnown(f) {
				tell(value(f.Disk))
			}
		}
	}
	return []scrapedMetric{
		gauge("ballast_journal_entries", "Entries in the journal, without expired ones but including missing ones.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.Entries) })),
		gauge("ballast_journal_bytes", "Size in bytes of the entries in the journal, without expired ones but including missing ones.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.Bytes) })),
		gauge("ballast_journal_holes", "Gaps in this member's journal, which it fills from other members. 0 if the journal is complete.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.Holes) })),
		gauge("ballast_journal_missing_entries", "Journal entries that this member still has to fetch from other members.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.MissingEntries) })),
		gauge("ballast_journal_missing_bytes", "Size in bytes of the journal entries that this member still has to fetch.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.MissingBytes) })),
		gauge("ballast_journal_filled_bytes", "Bytes fetched so far for the journal gap that is being filled.",
			journal(func(j *status.JournalFacts) float64 { return float64(j.Filled) })),
		gauge("ballast_digest_verdict", "1 for the verdict on this member's state: agreed, outvoted (the member stops) or "+
			"no_majority (writes stop). Missing before the first comparison. See docs/runbooks/diverged.md.", func(f *status.Facts, tell emitFunc) {
			if f.Verdict == nil {
				return
			}
			tell(flag(f.Verdict.Judgement == leader.Agreed), "agreed")
			tell(flag(f.Verdict.Judgement == leader.Outvoted), "outvoted")
			tell(flag(f.Verdict.Judgement == leader.NoMajority), "no_majority")
		}, "verdict"),
		gauge("ballast_digest_index", "Log index at which the members' states were last compared. Missing before the first comparison.",
			func(f *status.Facts, tell emitFunc) {
				if f.Verdict != nil {
					tell(float64(f.Verdict.Index))
				}
			}),
		counter("ballast_scrub_passes_total", "Complete passes of the background check for damaged data since this member started, "+
			"for each part: memory, packs, journal, log.", scrub(func(s *status.ScrubFacts) float64 { return float64(s.Passes) }), "part"),
		gauge("ballast_scrub_pass_bytes", "Bytes read so far in the current pass of the background check.",
			scrub(func(s *status.ScrubFacts) float64 { return float64(s.Bytes) }), "part"),
		gauge("ballast_scrub_damaged", "Damaged places found in the current pass of the background check or, if there are none so far, "+
			"in the previous pass.", scrub(func(s *status.ScrubFacts) float64 { return float64(s.Damaged) }), "part"),
		gauge("ballast_scrub_last_pass_age_seconds", "Seconds since the last complete pass of the background check. "+
			"Missing if there was none since this member started.", func(f *status.Facts, tell emitFunc) {
			for i := range f.Scrub {
				if seconds, known := age(f.Scrub[i].Last); known {
					tell(seconds, f.Scrub[i].Part)
				}
			}
		}, "part"),
		gauge("ballast_disk_left_seconds", "Seconds until the growth of history makes the disk low. +Inf: not within ten years.",
			space(func(d *status.DiskFacts) float64 {
				if !d.Growth.Fills {
					return math.Inf(1)
				}
				return d.Growth.Left.Seconds()
			})),
		gauge("ballast_disk_free_bytes", "Free space in bytes on the fullest volume of the data directory.",
			space(func(d *status.DiskFacts) float64 { return float64(d.Free) })),
		gauge("ballast_disk_size_bytes", "Size in bytes of the fullest volume of the data directory.",
			space(func(d *status.DiskFacts) float64 { return float64(d.Size) })),
		gauge("ballast_disk_room", "How much disk space is left: 1 for the current level, 0 for the others. Levels: ample, low, tight, full. "+
			"All are 0 if disk_low is 0. See docs/runbooks/disk-full.md.", func(f *status.Facts, tell emitFunc) {
			if !spaceIsKnown(f) {
				return
			}
			for _, l := range resources.Levels() {
				tell(flag(f.Disk.Room == l), l.String())
			}
		}, "level"),
		gauge("ballast_disk_volume_info", "Always 1. Names the fullest volume, which has the worst level, and the volume that history "+
			"fills first. Missing if the data directory has only one volume.", func(f *status.Facts, tell emitFunc) {
			if f.Disk != nil && f.Disk.Volume != "" {
				tell(1, f.Disk.Volume, f.Disk.Growth.Volume)
			}
		}, "fullest", "filling"),
		gauge("ballast_disk_low_bytes", "Free space in bytes below which the disk counts as low; 0 if free space is not watched.",
			disk(func(d *status.DiskFacts) float64 { return float64(d.Low) })),
		gauge("ballast_disk_reserve_bytes", "Size in bytes of the reserve file, which this member shrinks when the disk is nearly full.",
			space(func(d *status.DiskFacts) float64 { return float64(d.Reserved) })),
		gauge("ballast_disk_writable", "1 if the last trial write to the data directory succeeded in time, 0 if not. "+
			"Missing during the first one.", func(f *status.Facts, tell emitFunc) {
			if f.Disk != nil && !f.Disk.Untried {
				tell(flag(f.Disk.Writable))
			}
		}),
		gauge("ballast_disk_probe_seconds", "Seconds that the last trial write to the data directory took, including the fsync.",
			func(f *status.Facts, tell emitFunc) {
				if f.Disk != nil && f.Disk.Took > 0 {
					tell(f.Disk.Took.Seconds())
				}
			}),
	}
}

// spaceIsKnown reports whether the member has measured its disk.
func spaceIsKnown(f *status.Facts) bool { return f.Disk != nil && f.Disk.Size > 0 }
