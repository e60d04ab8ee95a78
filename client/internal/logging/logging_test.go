package logging

import (
	"log/slog"
	"strings"
	"testing"
)

func TestLevelsAndFieldsReachSlog(t *testing.T) {
	var out strings.Builder
	logger := To(slog.New(slog.NewTextHandler(&out, nil))).With("account", "alice")
	logger.Debug("hidden")
	logger.Warn("late", "amount", 5)
	_, line, _ := strings.Cut(out.String(), " ")
	if line != "level=WARN msg=late account=alice amount=5\n" {
		t.Errorf("logged %q", out.String())
	}
}
