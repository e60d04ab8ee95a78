package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

// findingsName is the file with the member's proof that its cluster has more than one history.
const findingsName = "findings"

const findingsVersion = 1

// Findings is what the census has proved. Package census describes the fields.
type Findings struct {
	Epoch      uint64   `json:"epoch"`
	By         string   `json:"by"`
	RolledBack []string `json:"rolled_back"`
	Leader     string   `json:"leader"`
	Token      uint64   `json:"token"`
	Term       uint64   `json:"term"`
	Index      uint64   `json:"index"`
	Forgotten  uint64   `json:"forgotten,omitempty"`
}

func encodeFindings(f Findings) ([]byte, error) {
	return encodeJSON(findingsName, findingsVersion, f)
}

func decodeFindings(data []byte) (Findings, error) {
	return decodeJSON[Findings](findingsName, findingsVersion, data)
}

// Findings returns the stored findings, or none if they were never written. A damaged file is an
// error.
func (d *Dir) Findings() (Findings, error) {
	path := filepath.Join(d.root, findingsName)
	data, err := readRecord(path)
	if errors.Is(err, os.ErrNotExist) {
		return Findings{}, nil
	}
	if err != nil {
		return Findings{}, err
	}
	f, err := decodeFindings(data)
	if err != nil {
		return Findings{}, fmt.Errorf("%s: %w; if the cluster was not restored or recovered without this member, delete that file", path, err)
	}
	return f, nil
}

// WriteFindings replaces the findings durably.
func (d *Dir) WriteFindings(f Findings) error {
	data, err := encodeFindings(f)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(d.root, findingsName), data, fileMode)
}
