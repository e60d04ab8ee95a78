package importer

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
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
// earlier exists only if an import with another stamp had applied rows of the file before this
// state was made. Those rows are in entries up to that number.
//
// The file is written once, before any row is sent, and never changed. The store compares the stamp
// as part of an operation. After the id window, the old stamp makes a repetition too old instead of
// new.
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

// state is the content of the state file that a run uses.
type state struct {
	issuedAt    int64
	earlier     uint64 // rows applied in entries up to this one have another stamp
	fileChanged bool
}

// makeState durably writes a new state.
func makeState(path string, sum [sha256.Size]byte, issuedAt int64, earlier uint64) error {
	made := stateFile{
		Format: stateFormat, Version: stateVersion, IssuedAt: issuedAt, SHA256: hex.EncodeToString(sum[:]), Earlier: earlier,
	}
	if err := durable.WriteFile(path, made.encode(), 0o644); err != nil {
		return fmt.Errorf("cannot write the import's state file (use --state to put the file elsewhere): %w", err)
	}
	return nil
}

// readState reads the state file. If there is none, the error is fs.ErrNotExist.
func readState(path string, sum [sha256.Size]byte) (state, error) {
	file, err := os.Open(path)
	if err != nil {
		return state{}, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxStateLen+1))
	if err != nil {
		return state{}, err
	}
	found, err := decodeState(data)
	if err != nil {
		return state{}, fmt.Errorf("state file %s: %w; restore the state file of the first run. Without it, every row that was imported "+
			"counts as a conflict", path, err)
	}
	return state{issuedAt: found.IssuedAt, earlier: found.Earlier, fileChanged: found.SHA256 != hex.EncodeToString(sum[:])}, nil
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
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&s); err != nil {
		return stateFile{}, fmt.Errorf("is not the JSON that an import writes: %w", err)
	}
	if decoder.More() {
		return stateFile{}, errors.New("has extra text after its JSON")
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
