package offline

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/runas"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
)

// Report describes the data directory of a stopped member.
type Report struct {
	Identity datadir.Identity
	// Snapshots describes the latest snapshot and its damage. At is when it was published, or zero
	// if that is not known.
	Snapshots *snapshots.Report
	At        time.Time
	// Journal is nil if it was not read. Needed is the journal position that the snapshot refers
	// to, and Held reports whether the journal has it.
	Journal *journal.Report
	Needed  journal.Position
	Held    bool
	// Log is the damage in the part of the raft log that a start needs, or nil.
	Log *logstore.DamagedError
	// logGaps names everything that cannot be read of a damaged log.
	logGaps []string
	// restore says how to replace a damaged snapshot if no other member is known, otherwise it is
	// empty.
	restore string
}

// Finding is one problem and what to do about it.
type Finding struct {
	File string `json:"file"` // empty: something is missing, or several files are affected
	What string `json:"what"`
	Do   string `json:"do"`
	// Harmless: the member repairs it without the others.
	Harmless bool `json:"harmless"`
}

// LookAt examines the latest snapshot in the data directory dir without changing anything. It
// refuses the directory of a running member (*datadir.RefusedError). With verify, it reads every
// page, the whole journal, and the raft log from the snapshot on.
func LookAt(dir string, verify bool) (l *Report, err error) {
	d, err := datadir.InspectForRepair(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	l = &Report{Identity: d.Identity()}
	if peers, err := d.Peers(); err == nil && len(peers) == 0 {
		l.restore = d.RestoreBackup()
	}
	if l.Snapshots, err = snapshots.Check(vfs.OS{}, d.Snapshots(), verify); err != nil {
		return nil, fmt.Errorf("read the snapshots: %w", err)
	}
	if info, err := os.Stat(l.Snapshots.Manifest); err == nil {
		l.At = info.ModTime()
	}
	if !verify {
		return l, nil
	}
	report, needed, held, err := fsm.CheckJournal(vfs.OS{}, d.Journal(), l.Snapshots.Meta)
	if err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	l.Journal, l.Needed, l.Held = &report, needed, held
	log, err := logstore.Salvage(d.Raft())
	if _, converting := errors.AsType[*logstore.KindError](err); converting {
		return l, nil
	}
	if err != nil {
		return nil, err
	}
	snapshot, err := snapshots.NewestNamed(vfs.OS{}, d.Snapshots())
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	log.NoteApplied(d.Applied(), snapshot)
	l.Log = log.Loss(l.Snapshots.Index)
	l.logGaps = logGaps(log)
	return l, log.Close()
}

const (
	repairSnapshot = "systemctl start ballastd, while the other members run: the member first fetches an undamaged snapshot from them; " +
		"never copy files into its data directory"
	rewriteSnapshot = "systemctl start ballastd: the member writes the file again, because no page is lost with it"
	repairJournal   = "systemctl start ballastd, while the other members run: the member keeps the intact blocks and fetches these " +
		"entries if another member has them (otherwise see " + copies.Runbook + "); statements that need them are refused " +
		"meanwhile; balances are correct"
	keepJournal = "systemctl start ballastd: no other member is known that could have these entries, " +
		"so statements that need them are refused; balances are correct; they are lost unless an archive or a backup has them, " +
		"and writes with callers' own ids can fail (" + copies.Runbook + ")"
	repairTorn = "nothing: a crash left an incomplete end of the file, which the member writes again from its log when it starts"
)

var repairLog = "systemctl start ballastd, while the other members run: the member first fetches what it has lost from them; " +
	"if they have no leader, or there are none, keep this directory and run " + runas.Member("ballastd join-logs") +
	" (docs/runbooks/damaged.md)"

// Findings returns all problems. None: everything that was examined is undamaged.
func (l *Report) Findings() (list []Finding) {
	snapshot, entries := repairSnapshot, repairJournal
	if l.restore != "" {
		snapshot, entries = l.restore, keepJournal
	}
	if !l.Snapshots.Incomplete {
		snapshot = rewriteSnapshot
	}
	if l.Log != nil {
		list = append(list, Finding{What: strings.Join(append([]string{l.Log.Error()}, l.logGaps...), "; "), Do: repairLog})
	}
	for _, d := range l.Snapshots.Damage {
		what := fmt.Sprint(d.Reason)
		if d.Page != nil {
			what = fmt.Sprintf("page %d of table %d: %v", d.Page.Number, d.Page.Table, d.Reason)
		}
		list = append(list, Finding{File: d.File, What: what, Do: snapshot})
	}
	if l.Journal == nil {
		return list
	}
	for _, d := range l.Journal.Damage {
		f := Finding{File: d.File, What: fmt.Sprintf("entry %d, and perhaps later ones in this file: %v", d.Sequence, d.Reason), Do: entries}
		if d.Sequence > l.Needed.Sequence {
			f.Do, f.Harmless = repairTorn, true
		}
		list = append(list, f)
	}
	gaps, explained := slices.Clone(l.Journal.Holes), l.Held
	if end := l.Journal.End; end.Sequence < l.Needed.Sequence && l.damagedAfter(end) {
		gaps = append(gaps, journal.Hole{After: end, Until: l.Needed})
	}
	for _, h := range gaps {
		what := "are missing"
		if l.damagedAfter(h.After) {
			what = "could not be checked because of the damage, and may be intact"
		}
		list = append(list, Finding{
			What: fmt.Sprintf("entries %d to %d of the journal %s", h.After.Sequence+1, h.Until.Sequence, what), Do: entries,
		})
		explained = explained || h.After.Sequence < l.Needed.Sequence && l.Needed.Sequence <= h.Until.Sequence
	}
	if !explained {
		list = append(list, Finding{What: fmt.Sprintf("the newest snapshot needs the journal up to entry %d, "+
			"but the journal ends at entry %d or has other entries",
			l.Needed.Sequence, l.Journal.End.Sequence), Do: entries})
	}
	return list
}

// damagedAfter reports whether the check of a file stopped at a position, because it met damage.
func (l *Report) damagedAfter(at journal.Position) bool {
	return slices.ContainsFunc(l.Journal.Damage, func(d journal.Damage) bool { return d.Sequence == at.Sequence+1 })
}

// Sound reports whether no finding needs an operator.
func (l *Report) Sound() bool {
	for _, f := range l.Findings() {
		if !f.Harmless {
			return false
		}
	}
	return true
}
