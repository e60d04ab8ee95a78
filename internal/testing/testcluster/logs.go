package testcluster

import (
	"os"
	"path/filepath"
	"testing"
)

// KeepLog copies a whole log to the test's artifacts, which `go test -artifacts` keeps. A test's
// own output has only the log's last lines. The copy is named after the log's folder.
func KeepLog(t testing.TB, log string) {
	text, err := os.ReadFile(log)
	if err != nil {
		return // the program never ran
	}
	kept, err := os.CreateTemp(t.ArtifactDir(), filepath.Base(filepath.Dir(log))+"-*.log")
	if err == nil {
		defer kept.Close()
		_, err = kept.Write(text)
	}
	if err != nil {
		t.Logf("The log %s was not kept: %v", log, err)
	}
}
