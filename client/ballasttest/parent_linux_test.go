//go:build !portable

package ballasttest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// Up to release 0.5.0, ballast dev ignores the end of its input. The script discards the messages,
// because a write to the dead test would end ballast dev before it has removed its directory.
func TestTheClusterOfAnOlderReleaseEndsWithAKilledTest(t *testing.T) {
	checkEndWithKilledTest(t, func() string {
		folder := t.TempDir()
		program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
		script := fmt.Sprintf("#!/bin/sh\nunset BALLAST_DEV_STOP_ON_EOF\nexec '%s' \"$@\" 2>/dev/null\n", program)
		if err := os.WriteFile(filepath.Join(folder, "ballast"), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		return folder
	})
}
