//go:build compat

package compat

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// programsVariable names the folder with this tree's programs. A test that starts again in its own
// network inherits the variable, and need not run the go command.
const programsVariable = "COMPAT_PROGRAMS"

// newPrograms are those of this tree.
func newPrograms() programs { return programs(os.Getenv(programsVariable)) }

func TestMain(m *testing.M) {
	if os.Getenv(programsVariable) != "" {
		m.Run()
	} else if err := buildAndRun(m); err != nil {
		log.Fatal(err)
	}
}

func buildAndRun(m *testing.M) error {
	dir, err := os.MkdirTemp("", "ballast-compat-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for _, name := range []string{"ballast", "ballastd"} {
		if err := testbuild.Program(context.Background(), filepath.Join(dir, name), name, "-tags", "faults"); err != nil {
			return err
		}
	}
	if err := os.Setenv(programsVariable, dir); err != nil {
		return err
	}
	m.Run()
	return nil
}
