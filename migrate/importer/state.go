package importer

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/ballastdb/ballast/internal/durable"
)

// The state file of an import, JSON:
//
//	{"format": "ballast import state", "version": 1, "issued_at": "<Unix ns>",
//	 "sha256": "<of the file, hex>", "earlier": "<sequence number>"}
//
// It records the last run that sent rows. A run with the same file is a repeat, and skips the
// checks that only a new file needs. The store recognises rows without it. earlier is only read.
const (
	stateFormat  = "ballast import state"
	stateVersion = 1
	maxStateLen  = 4096
)

type stateFile struct {
	Format   string `json:"format"`
	Version  int    `json:"version"`
	IssuedAt int64  `json:"issued_at,string"`
	SHA256   string `json:"sha256"`
	Earlier  uint64 `json:"earlier,string,omitempty"`
}

// makeState durably writes a new state.
func makeState(path string, sum [sha256.Size]byte, issuedAt int64) error {
	made := stateFile{Format: stateFormat, Version: stateVersion, IssuedAt: issuedAt, SHA256: hex.EncodeToString(sum[:])}
	if err := durable.WriteFile(path, made.encode(), 0o644); err != nil {
		return fmt.Errorf("cannot write the import's state file (use --state to put the file elsewhere): %w", err)
	}
	return nil
}

// wasImported reports whether there is a state file, and it is that of a file with this checksum.
func wasImported(path string, sum [sha256.Size]byte) (bool, error) {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxStateLen+1))
	if err != nil {
		return false, err
	}
	found, err := decodeState(data)
	if err != nil {
		return false, fmt.Errorf("state file %s: %w; remove it, or name another file with --state. No row is applied twice", path, err)
	}
	return found.SHA256 == hex.EncodeToString(sum[:]), nil
}

func (s stateFile) encode() []byte {
	data, err := json.Marshal(s)
	if err != nil {
		panic(err) // strings and integers always encode
	}
	return append(data, '\n')
}

func decodeState(data []byte) (stateFile, error) {
	if len(data) > maxStateLen {
		return stateFile{}, fmt.Errorf("is longer than %d bytes", maxStateLen)
	}
	var s stateFile
	if err := jsonv2.Unmarshal(data, &s, jsonv2.RejectUnknownMembers(true)); err != nil {
		return stateFile{}, fmt.Errorf("is not the JSON that an import writes: %w", err)
	}
	switch {
	case s.Format != stateFormat:
		return stateFile{}, fmt.Errorf("expected format %q, found %.80q", stateFormat, s.Format)
	case s.Version != stateVersion:
		return stateFile{}, fmt.Errorf("expected version %d, found %d "+
			"(a newer version of ballast may have written the file)", stateVersion, s.Version)
	case s.IssuedAt <= 0:
		return stateFile{}, fmt.Errorf("issued_at %d is not a time", s.IssuedAt)
	}
	return s, nil
}
