package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/server/offline"
)

func TestTheRestoreOfOldDataWarnsOfTheRaise(t *testing.T) {
	for version, warns := range map[uint32]bool{feature.OldestServed - 1: true, feature.OldestServed: false} {
		text := restoredText(&offline.Restored{ClusterVersion: version}, offline.RestoreOptions{}, archive.Until{}, nextSteps{})
		if !strings.Contains(text, ":\n  ballast cluster finish-restore") || strings.Contains(text, "cannot be undone") != warns ||
			!strings.Contains(text, "--secret-file") {
			t.Errorf("at version %d, the restore says:\n%s", version, text)
		}
	}
}
