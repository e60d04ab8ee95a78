package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/internal/durable"
)

// heardName is the file with what the other members reported about themselves. It reveals a member
// whose disk was rolled back.
const heardName = "heard"

const heardVersion = 1

// Heard is the most that another member has reported about itself.
type Heard struct {
	// ID is its raft server id.
	ID string `json:"id"`
	// Boots counts the openings of its data directory. Token is random and made at each opening.
	Boots uint64 `json:"boots"`
	Token uint64 `json:"token"`
	// Term is its term. Applied is the newest log index that it had applied.
	Term    uint64 `json:"term"`
	Applied uint64 `json:"applied"`
}

type heardRecord struct {
	Members []Heard `json:"members"`
}

func encodeHeard(members []Heard) ([]byte, error) {
	return encodeJSON("heard", heardVersion, heardRecord{members})
}

func decodeHeard(data []byte) ([]Heard, error) {
	r, err := decodeJSON[heardRecord]("heard", heardVersion, data)
	return r.Members, err
}

// Heard returns what the other members reported about themselves; nothing if it was never written.
// A damaged note is an error.
func (d *Dir) Heard() ([]Heard, error) {
	path := filepath.Join(d.root, heardName)
	data, err := readRecord(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	members, err := decodeHeard(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; the file is rewritten when the other members next answer", path, err)
	}
	return members, nil
}

// Applied returns the newest log index that this member has stored as applied, or 0 if it cannot be
// read.
func (d *Dir) Applied() uint64 {
	heard, _ := d.Heard()
	for _, h := range heard {
		if strings.HasSuffix(h.ID, "/"+d.identity.Incarnation.String()) {
			return h.Applied
		}
	}
	return 0
}

// WriteHeard replaces the note durably.
func (d *Dir) WriteHeard(members []Heard) error {
	data, err := encodeHeard(members)
	if err != nil {
		return err
	}
	if len(data) > maxRecord {
		return fmt.Errorf("the reports of %d members take %d bytes, but the limit is %d", len(members), len(data), maxRecord)
	}
	return durable.WriteFile(filepath.Join(d.root, heardName), data, fileMode)
}
