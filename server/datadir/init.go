package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/runas"
)

// Init makes the data directory of a new member. Its parent must exist. The directory itself may
// exist if it is empty or if an earlier Init was interrupted. Init calls create once, after it made
// the directories. create makes the stores inside, above all the raft log, so that starting a
// member never has to.
//
// The rename of the identity is the commit point. After a crash before it, Open refuses the
// directory as HalfInitialised and Init starts again. After a crash after it, the data directory is
// complete.
func Init(dir string, id Identity, create func(Layout) error) (err error) {
	if err := id.check(); err != nil {
		return fmt.Errorf("init %s: %w", dir, err)
	}
	layout := Layout{filepath.Clean(dir)}
	if err := prepare(layout.root); err != nil {
		return err
	}
	held, err := lock(layout.root)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, held.Close()) }()

	if err := makeRoom(layout); err != nil {
		return err
	}
	for _, step := range initSteps(layout, id, create) {
		if err := step.do(); err != nil {
			return fmt.Errorf("init %s: %s: %w", layout.root, step.name, err)
		}
	}
	return nil
}

// prepare makes the directory itself, or checks that an existing one can be used.
func prepare(dir string) error {
	err := checkDirectory(dir)
	var refused *RefusedError
	if !errors.As(err, &refused) {
		return err
	}
	switch refused.Problem {
	case Missing:
		if _, err := os.Stat(filepath.Dir(dir)); err != nil {
			return fmt.Errorf("init %s: its parent directory must exist: %w; create it with: mkdir -p %s", dir, err, filepath.Dir(dir))
		}
		return durable.Mkdir(dir, dirMode)
	case WrongMode:
		return nil // initSteps sets it, once the directory is known to be empty.
	default:
		return refused
	}
}

// makeRoom removes what an interrupted Init left. It refuses a directory that holds anything else.
func makeRoom(layout Layout) error {
	found, names, err := inspect(layout.root)
	if err != nil {
		return err
	}
	switch found {
	case stateInitialised:
		return &RefusedError{
			Problem: Initialised, Dir: layout.root, Expected: "an empty or missing directory", Found: names,
			Remedy: "start it (" + runas.Member("ballastd run --data-dir "+layout.root) + "), or name another directory",
		}
	case stateForeign:
		return &RefusedError{
			Problem: Foreign, Dir: layout.root, Expected: "an empty or missing directory", Found: names,
			Remedy: "name another directory with --data-dir; init never removes files that it did not make",
		}
	case stateHalf:
		return removeRests(layout)
	default:
		return nil
	}
}

// removeRests removes what an interrupted Init had made, except its marker. No member ever ran on
// it.
func removeRests(layout Layout) error {
	rests := append(layout.directories(), layout.boot(), layout.Audit())
	temporary, err := filepath.Glob(filepath.Join(layout.root, durable.TempPattern))
	if err != nil {
		return err
	}
	for _, path := range slices.Concat(rests, temporary) {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	return durable.SyncDir(layout.root)
}

// step is one durable step of Init. A crash may happen between any two.
type step struct {
	name string
	do   func() error
}

func initSteps(layout Layout, id Identity, create func(Layout) error) []step {
	steps := []step{
		{"set the mode", func() error { return os.Chmod(layout.root, dirMode) }},
		{"mark as incomplete", func() error {
			return durable.WriteFile(layout.marker(), []byte("ballastd init has not ended\n"), fileMode)
		}},
	}
	for _, dir := range layout.directories() {
		steps = append(steps, step{"make " + dir, func() error { return durable.Mkdir(dir, dirMode) }})
	}
	steps = append(steps, step{"create the stores", func() error { return create(layout) }})
	for _, dir := range layout.directories() {
		steps = append(steps, step{"sync " + dir, func() error { return durable.SyncDir(dir) }})
	}
	return append(steps,
		step{"write the boot record", func() error { return writeBoot(layout, bootRecord{}) }},
		// Commit point.
		step{"write the identity", func() error { return writeIdentity(layout, id, firstFormat) }},
		step{"remove the mark", func() error { return durable.Remove(layout.marker()) }},
	)
}

func writeBoot(layout Layout, b bootRecord) error {
	data, err := encodeBoot(b)
	if err != nil {
		return err
	}
	return durable.WriteFile(layout.boot(), data, fileMode)
}

func writeIdentity(layout Layout, id Identity, format int) error {
	data, err := encodeIdentity(id, format)
	if err != nil {
		return err
	}
	return durable.WriteFile(layout.identity(), data, fileMode)
}
