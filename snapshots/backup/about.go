package backup

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"time"
)

// About describes a backup. The numbers are what the writer expects to write. The manifest has the
// final ones.
type About struct {
	// ClusterID and Member identify the source, and Version is the program version there.
	ClusterID string `json:"cluster_id"`
	Member    string `json:"member"`
	Version   string `json:"version"`
	// TakenAt is the time on the member's clock, for display only.
	TakenAt time.Time `json:"taken_at"`
	// Index and Term identify the newest log entry in the state. LogTime is its log time in Unix
	// nanoseconds.
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	LogTime int64  `json:"log_time"`
	// Digest is the state's digest in hexadecimal.
	Digest string `json:"digest"`
	// Pages is the number of pages of the state, and PageBytes their size.
	Pages     uint64 `json:"pages"`
	PageBytes uint64 `json:"page_bytes"`
	// Entries is the number of journal entries, and EntryBytes their size.
	Entries    uint64 `json:"entries"`
	EntryBytes uint64 `json:"entry_bytes"`
}

// Bytes returns the approximate size of the backup.
func (a About) Bytes() uint64 {
	const manifestPerPage, framesPerMille = 32, 1
	n := a.Pages*manifestPerPage + a.PageBytes + a.EntryBytes
	return n + n*framesPerMille/1000 + headerBytes + frameBytes + endBytes
}

func (a About) encode() ([]byte, error) {
	b, err := json.Marshal(a)
	if err == nil && len(b) > maxAbout {
		err = fmt.Errorf("backup: the description has %d bytes, but the limit is %d", len(b), maxAbout)
	}
	return b, err
}

// decodeAbout parses the result of encode, and rejects unknown fields and trailing data.
func decodeAbout(b []byte) (a About, err error) {
	if len(b) > maxAbout {
		return a, fmt.Errorf("%d bytes, expected at most %d", len(b), maxAbout)
	}
	if err := jsonv2.Unmarshal(b, &a, jsonv2.RejectUnknownMembers(true)); err != nil {
		return About{}, err
	}
	return a, nil
}
