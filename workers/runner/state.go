package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/flock"
	"github.com/ballastdb/ballast/internal/wait"
)

// State is the directory that says which sections an operator has stopped.
//
// A section is stopped while the file SECTION.stopped exists. A process locks SECTION.lock, then
// looks for that marker, and holds the lock until the section has ended. So once Stop has written
// the marker and has found the lock free, the section neither runs nor can start.
type State string

// DefaultState is the state directory of the systemd unit.
const DefaultState State = "/var/lib/ballast-workers"

// pollInterval is how often markers and locks are looked at.
const pollInterval = 250 * time.Millisecond

func (s State) marker(section string) string { return filepath.Join(string(s), section+".stopped") }

func (s State) lockFile(section string) string { return filepath.Join(string(s), section+".lock") }

// Sections returns the names of the sections that have run with this directory.
func (s State) Sections() (names []string) {
	entries, _ := os.ReadDir(string(s)) // Stopped reports that error
	for _, entry := range entries {
		if name, is := strings.CutSuffix(entry.Name(), ".lock"); is {
			names = append(names, name)
		}
	}
	return names
}

// Stopped reports whether an operator has stopped a section. It returns an error if the directory
// is missing, because the marker may have been in it.
func (s State) Stopped(section string) (bool, error) {
	_, err := os.Lstat(s.marker(section))
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(string(s))
		return false, err
	}
	return err == nil, err
}

// Stop marks a section as stopped, and waits until it has ended.
func (s State) Stop(ctx context.Context, section string) (wasRunning bool, err error) {
	if wasRunning, err = s.running(section); err != nil {
		return false, err
	}
	text := "ballast workers stop wrote this file at " + time.Now().UTC().Format(time.RFC3339) + ".\n"
	if err := durable.WriteFile(s.marker(section), []byte(text), 0o644); err != nil {
		return wasRunning, err
	}
	for {
		if running, err := s.running(section); !running {
			return wasRunning, err
		}
		if stopped, err := s.Stopped(section); !stopped {
			return true, cmp.Or(err, fmt.Errorf("%s was started again before it had stopped", section))
		}
		if err := wait.For(ctx, pollInterval); err != nil {
			return true, fmt.Errorf("%s is marked as stopped, but still runs: %w", section, err)
		}
	}
}

// Start lets a section run again.
func (s State) Start(section string) error { return durable.Remove(s.marker(section)) }

// running does not create the lock file, because an operator's file may be closed to the workers.
func (s State) running(section string) (bool, error) {
	file, err := flock.Open(s.lockFile(section))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer file.Close()
	if err = file.TryLock(flock.Shared); errors.Is(err, flock.ErrHeld) {
		return true, nil
	}
	return false, err
}

// lock takes the lock of a section.
func (s State) lock(section string) (flock.File, error) {
	file, err := flock.OpenFile(s.lockFile(section), os.O_CREATE|os.O_RDONLY, 0o644)
	if err != nil {
		return file, err
	}
	err = file.TryLock(flock.Exclusive)
	if errors.Is(err, flock.ErrHeld) {
		err = fmt.Errorf("another process runs this section with the state directory %s", s)
	}
	if err != nil {
		return file, errors.Join(err, file.Close())
	}
	return file, nil
}
