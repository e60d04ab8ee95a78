package shadow

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
)

// stateVersion is the version of the file. A shadow is thrown away, so none reads another version.
const stateVersion = 1

// state is what the shadow's folder keeps between runs.
type state struct {
	Version int
	// Ledger has a random name, so that no other shadow or user has the same.
	Ledger string
	Scale  uint32

	Position position
	// Batches counts the batches that are done. Pending is the one that is not.
	Batches uint64
	Pending *work `json:",omitempty"`
	// Generation rises at each gap.
	Generation int
	// Copying means that no sweep has ended since the start or the last gap.
	Copying bool
	// LeftOut has the accounts whose last record could not be compared.
	LeftOut map[string]bool
	Report  Report
}

func newState(o Options) *state {
	return &state{
		Version: stateVersion, Ledger: "shadow-" + strings.ToLower(rand.Text()[:6]), Scale: o.Scale, Copying: true, LeftOut: map[string]bool{},
		Report: Report{Source: o.Source.name(), Since: now(), Differences: []Difference{}, Gaps: []Gap{}},
	}
}

func now() time.Time { return time.Now().UTC().Truncate(time.Second) }

func statePath(dir string) string { return filepath.Join(dir, "shadow.json") }

// loadState returns nil if the folder has no shadow.
func loadState(dir string) (*state, error) {
	text, err := os.ReadFile(statePath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s := &state{}
	if json.Unmarshal(text, s) != nil || s.Version != stateVersion || s.LeftOut == nil {
		return nil, fmt.Errorf("%s is damaged, or from another release. Remove %s to start afresh", statePath(dir), dir)
	}
	return s, nil
}

func (s *state) save(dir string) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return durable.ReplaceFile(statePath(dir), text, 0o600)
}
