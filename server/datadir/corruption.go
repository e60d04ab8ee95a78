package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/runas"
)

// corruptionName is a file that exists while the member's state is known to be wrong.
const corruptionName = "condemned"

const corruptionVersion = 1

// Corruption says why the member's state was wrong. While this note exists, the member does not
// start from a snapshot that may contain the same fault.
type Corruption struct {
	// At is when it was found, by the host's clock. It is only for people.
	At time.Time `json:"at"`
	// Reason describes what was found.
	Reason string `json:"reason"`
	// Index is the log entry at which the state was found to be wrong.
	Index uint64 `json:"index"`
	// Agreed is the newest index at which the state was found to be right; 0 if none is known.
	Agreed uint64 `json:"agreed"`
	// Times counts how often the state was found to be wrong since it was last right.
	Times int `json:"times"`
}

func encodeCorruption(c Corruption) ([]byte, error) {
	return encodeJSON("condemned", corruptionVersion, c)
}

func decodeCorruption(data []byte) (Corruption, error) {
	return decodeJSON[Corruption]("condemned", corruptionVersion, data)
}

// Corruption reads the note. It returns nil if the state is not known to be wrong. A damaged note
// marks every snapshot as corrupt: its index is 0.
func (d *Dir) Corruption() (*Corruption, error) {
	data, err := readRecord(filepath.Join(d.root, corruptionName))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	c, err := decodeCorruption(data)
	if err != nil {
		c = Corruption{Reason: fmt.Sprintf("the file that records the reason is damaged: %v", err)}
	}
	return &c, nil
}

// MarkCorrupt writes the note durably. If there is one already, it adds to its count.
func (d *Dir) MarkCorrupt(c Corruption) error {
	before, err := d.Corruption()
	if err != nil {
		return err
	}
	c.Times = 1
	if before != nil {
		c.Times = before.Times + 1
	}
	data, err := encodeCorruption(c)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(d.root, corruptionName), data, fileMode)
}

// RefuseDamaged refuses a data directory whose newest snapshot is unusable when no other member is
// known that could send another one.
func (d *Dir) RefuseDamaged(damage error) error {
	return &RefusedError{
		Problem: Damaged, Dir: d.root, Expected: "an intact and correct newest snapshot, or other members to fetch a snapshot from",
		Found: damage.Error(), Remedy: "check the disk; " + d.RestoreBackup(),
	}
}

// RefuseDamagedLog refuses a data directory whose raft log has lost entries that the other members
// cannot replace.
func (d *Dir) RefuseDamagedLog(damage error) error {
	return &RefusedError{
		Problem: Damaged, Dir: d.root, Expected: "a raft log with all entries that this member may have acknowledged",
		Found: "that " + damage.Error(),
		Remedy: "keep this directory, and see what can be recovered (docs/runbooks/damaged.md): " + runas.Member("ballastd join-logs "+d.root) +
			", with the data directories of the other members if there are any",
	}
}

// ClearCorruption removes the note, because the state was found to be right or was replaced.
func (d *Dir) ClearCorruption() error {
	err := durable.Remove(filepath.Join(d.root, corruptionName))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
