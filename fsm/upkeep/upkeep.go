// Package upkeep keeps the settings for how members keep their logs, take snapshots and bring each
// other up to date. They are part of the replicated state, but do not affect the books.
//
//	record | index 8 | log retention bytes 8 | log pin bytes 8 | snapshot min, max log bytes 8, 8 |
//	       | transfer rate 8 | backfill rate 8 | log retention time in ns 8 | max transfers 4 |
//	       | zero 4 | journal retention bytes 8 | journal retention time in ns 8 |
//	       | preferred leader 8 | zero 24 |
//
// Until a setting is changed there is no record, and the program's defaults apply.
package upkeep

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm/page"
)

// Settings are replicated: every member has the same settings at the same index.
type Settings struct {
	// LogRetentionBytes and LogRetentionTime are how much log a member keeps for members that were
	// away. It removes entries when either limit is exceeded, but never those that its own newest
	// snapshot does not cover.
	LogRetentionBytes uint64
	LogRetentionTime  time.Duration
	// LogPinBytes is how large the log may grow beyond its retention while a member is receiving a
	// snapshot. Above it, entries are removed anyway, and that member may have to start again.
	LogPinBytes uint64
	// SnapshotMinLogBytes and SnapshotMaxLogBytes limit the size of the log between two snapshot
	// marks. Between the limits, a mark is due when the log has reached a third of what the
	// snapshot would write. New accounts and holds write more than three times their log, so they
	// wait for the upper limit.
	SnapshotMinLogBytes, SnapshotMaxLogBytes uint64
	// TransferRate limits how fast a member sends snapshots. BackfillRate limits how fast it sends
	// journal entries, and how fast it fetches those that it lacks. Both are in bytes per second.
	TransferRate, BackfillRate uint64
	// MaxTransfers is how many snapshots a leader sends at the same time.
	MaxTransfers uint32
	// JournalRetentionBytes and JournalRetentionTime are how much history is kept at least. When
	// either limit is exceeded, the oldest entries expire, one segment of the journal at a time.
	// Entries within the id window never expire. 0: no limit of this kind.
	JournalRetentionBytes uint64
	JournalRetentionTime  time.Duration
	// PreferredLeader leads whenever it can. 0: no member is preferred.
	PreferredLeader MemberKey
}

// MemberKey stands for a member's name, because a setting and its history have 8 bytes for a value.
type MemberKey uint64

// KeyOf returns the first 8 bytes of a name's SHA-256, or 0 for no name.
func KeyOf(name string) MemberKey {
	if name == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(name))
	return MemberKey(binary.LittleEndian.Uint64(sum[:]))
}

// Limits for settings.
const (
	// MinLogBytes is four full proposals. A log with fewer than that is of no use to other members.
	MinLogBytes = 1 << 20
	// MaxLogBytes is more than a member can read again in an hour.
	MaxLogBytes = 1 << 40
	// MinRetentionTime covers a few elections.
	MinRetentionTime = time.Second
	// MaxRetentionTime covers the longest repair of a machine. A snapshot is then much cheaper
	// anyway.
	MaxRetentionTime = 30 * 24 * time.Hour
	// MinSnapshotBytes is one page, the least that a snapshot writes.
	MinSnapshotBytes = page.Size
	// MinRate brings a member with a million accounts back within minutes. At lower rates, messages
	// that share the rate would be so rare that a transfer would seem to hang.
	MinRate = 512 << 10
	// MaxRate is more than any network carries.
	MaxRate = 100 << 30
	// MinHistoryBytes is less than a segment of the journal.
	MinHistoryBytes = 1 << 20
	// MaxHistoryBytes is more than any disk has.
	MaxHistoryBytes = 1 << 60
	// MinHistoryTime is the shortest id window.
	MinHistoryTime = time.Minute
	// MaxHistoryTime is a hundred years.
	MaxHistoryTime = 36525 * 24 * time.Hour
	// MaxMaxTransfers is more members than a leader can supply without slowing down its callers.
	MaxMaxTransfers = 16
)

// Default returns the settings of a store in which none was changed.
func Default() Settings {
	return Settings{
		LogRetentionBytes: 1 << 30, LogRetentionTime: time.Hour, LogPinBytes: 4 << 30,
		SnapshotMinLogBytes: 16 << 20, SnapshotMaxLogBytes: 1 << 30,
		TransferRate: 64 << 20, BackfillRate: 8 << 20, MaxTransfers: 1,
	}
}

// FieldError names a setting that is out of range.
type FieldError struct {
	Field   string // as in ballast.v1
	Problem string // what was expected and what was found
}

// Error implements error.
func (e *FieldError) Error() string { return e.Field + ": " + e.Problem }

// Validate returns a *FieldError that names the first setting out of range.
func (s Settings) Validate() error {
	for _, f := range []struct {
		name             string
		value, low, high uint64
	}{
		{"log_retention_bytes", s.LogRetentionBytes, MinLogBytes, MaxLogBytes},
		{"log_pin_bytes", s.LogPinBytes, MinLogBytes, MaxLogBytes},
		{"snapshot_min_log_bytes", s.SnapshotMinLogBytes, MinSnapshotBytes, MaxLogBytes},
		{"snapshot_max_log_bytes", s.SnapshotMaxLogBytes, MinSnapshotBytes, MaxLogBytes},
		{"max_transfers", uint64(s.MaxTransfers), 1, MaxMaxTransfers},
		{"transfer_rate", s.TransferRate, MinRate, MaxRate},
		{"backfill_rate", s.BackfillRate, MinRate, MaxRate},
	} {
		if f.value < f.low || f.value > f.high {
			return &FieldError{f.name, fmt.Sprintf("want %d to %d, found %d", f.low, f.high, f.value)}
		}
	}
	switch {
	case s.LogRetentionTime < MinRetentionTime || s.LogRetentionTime > MaxRetentionTime:
		return &FieldError{"log_retention_time", fmt.Sprintf("want %s to %s, found %s", MinRetentionTime, MaxRetentionTime, s.LogRetentionTime)}
	case s.JournalRetentionBytes != 0 && (s.JournalRetentionBytes < MinHistoryBytes || s.JournalRetentionBytes > MaxHistoryBytes):
		return &FieldError{
			"journal_retention_bytes",
			fmt.Sprintf("want %d to %d, or 0 for no limit, found %d", MinHistoryBytes, uint64(MaxHistoryBytes), s.JournalRetentionBytes),
		}
	case s.JournalRetentionTime != 0 && (s.JournalRetentionTime < MinHistoryTime || s.JournalRetentionTime > MaxHistoryTime):
		return &FieldError{
			"journal_retention_time",
			fmt.Sprintf("want %s to %s, or 0 for no limit, found %s", MinHistoryTime, MaxHistoryTime, s.JournalRetentionTime),
		}
	case s.SnapshotMinLogBytes > s.SnapshotMaxLogBytes:
		return &FieldError{
			"snapshot_min_log_bytes",
			fmt.Sprintf("want at most snapshot_max_log_bytes, which is %d, found %d", s.SnapshotMaxLogBytes, s.SnapshotMinLogBytes),
		}
	}
	return nil
}

// RecordBytes is the size of the record.
const RecordBytes = 120

// ErrInvalid: the table does not contain valid settings.
var ErrInvalid = errors.New("the stored maintenance settings are not valid")

// Table is the table with the only settings record.
type Table struct{ table *page.Table }

// New declares the table in a space. id identifies the table in all stored pages.
func New(space *page.Space, id uint8) *Table { return &Table{space.Table(id, RecordBytes)} }

// Settings returns the current settings.
func (t *Table) Settings() Settings {
	if t.table.Len() == 0 {
		return Default()
	}
	return decode(t.table.Get(0))
}

// Put applies valid settings at a log index.
func (t *Table) Put(index uint64, s Settings) {
	if t.Settings() == s {
		return
	}
	var rec []byte
	if t.table.Len() == 0 {
		_, rec = t.table.Append(index)
	} else {
		rec = t.table.Begin(0)
	}
	encode(rec, s)
	t.table.End(0, index)
}

// LiftBackfillRate raises BackfillRate to MaxRate, unless an operator has chosen another one than
// Default's. Default itself cannot change, because members write it into the record.
func (t *Table) LiftBackfillRate(index uint64) {
	s := t.Settings()
	if s.BackfillRate == Default().BackfillRate {
		s.BackfillRate = MaxRate
		t.Put(index, s)
	}
}

// Check returns an error if the loaded record does not contain valid settings.
func (t *Table) Check() error {
	if n := t.table.Len(); n > 1 {
		return fmt.Errorf("%w: %d records, want at most 1", ErrInvalid, n)
	}
	if err := t.Settings().Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}

// sizes returns the 8-byte settings in the order of the record.
func (s *Settings) sizes() [6]*uint64 {
	return [6]*uint64{&s.LogRetentionBytes, &s.LogPinBytes, &s.SnapshotMinLogBytes, &s.SnapshotMaxLogBytes, &s.TransferRate, &s.BackfillRate}
}

const (
	offSizes     = 8
	offTime      = offSizes + 6*8
	offTransfers = offTime + 8
	offHistory   = offTransfers + 8 // bytes, time
	offPreferred = offHistory + 16
)

func encode(rec []byte, s Settings) {
	for i, v := range s.sizes() {
		binary.LittleEndian.PutUint64(rec[offSizes+8*i:], *v)
	}
	binary.LittleEndian.PutUint64(rec[offTime:], uint64(s.LogRetentionTime))
	binary.LittleEndian.PutUint32(rec[offTransfers:], s.MaxTransfers)
	binary.LittleEndian.PutUint64(rec[offHistory:], s.JournalRetentionBytes)
	binary.LittleEndian.PutUint64(rec[offHistory+8:], uint64(s.JournalRetentionTime))
	binary.LittleEndian.PutUint64(rec[offPreferred:], uint64(s.PreferredLeader))
}

func decode(rec []byte) (s Settings) {
	for i, v := range s.sizes() {
		*v = binary.LittleEndian.Uint64(rec[offSizes+8*i:])
	}
	s.LogRetentionTime = time.Duration(binary.LittleEndian.Uint64(rec[offTime:]))
	s.MaxTransfers = binary.LittleEndian.Uint32(rec[offTransfers:])
	s.JournalRetentionBytes = binary.LittleEndian.Uint64(rec[offHistory:])
	s.JournalRetentionTime = time.Duration(binary.LittleEndian.Uint64(rec[offHistory+8:]))
	s.PreferredLeader = MemberKey(binary.LittleEndian.Uint64(rec[offPreferred:]))
	return s
}
