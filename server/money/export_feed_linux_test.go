package money_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// An export's feed keeps expired entries on disk until it closes its file.
func TestAnExportThatIsNotReadReleasesTheHistory(t *testing.T) {
	m, b := stocked(t, 10_000, func(c *money.BooksConfig) { c.Idle = 500 * time.Millisecond })
	openFiles := func() (n int) {
		links, _ := filepath.Glob("/proc/self/fd/*")
		for _, link := range links {
			if path, _ := os.Readlink(link); strings.HasPrefix(path, filepath.Join(m.Dir, "journal")) {
				n++
			}
		}
		return n
	}
	before, ctx := openFiles(), fakes.Context(t)
	idle, err := b.ExportEntries(t.Context(), &ballastv1.ExportEntriesRequest{})
	for i := 0; i < 2 && err == nil; i++ { // the head, and the first entries
		_, err = idle.Recv()
	}
	if err != nil {
		t.Fatal(err)
	}
	for openFiles() > before {
		if wait.For(ctx, 10*time.Millisecond) != nil {
			t.Fatal("the export still reads the history")
		}
	}
}
