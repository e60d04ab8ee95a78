package activity

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/csvtext"
)

// A command keeps its meaning in a CSV file, whose guard against formulas adds apostrophes.
func FuzzShellWord(f *testing.F) {
	for _, text := range []string{"paid:a;-$(echo ran);-b", "a;", "a; '", "a;'=1", "a;;+", "a\t\"@b", "a\n-b\n", "it's", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ReplaceAll(text, "\x00", "") // no argument has this byte
		command := "printf '%s %s' " + ShellWord(text) + " --flag"
		if cell := csvtext.Escape(command); cell != command {
			t.Fatalf("%q becomes %q", command, cell)
		}
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", command).Output(); err != nil || string(out) != text+" --flag" {
			t.Errorf("%s prints %q: %v", command, out, err)
		}
	})
}
