package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnImportAsksOnATerminalAfterAWarning(t *testing.T) {
	for name, c := range map[string]struct {
		suspended, typed, flag string
		asks, sends            bool
	}{
		"no":         {"true", "\n", "", true, false},
		"yes":        {"true", "y\n", "", true, true},
		"--yes":      {"true", "n\n", "--yes", false, true},
		"no warning": {"false", "n\n", "", false, true},
		"no input":   {"true", "", "", false, true},
	} {
		f, s := booksSession(t)
		f.sent = nil
		file := filepath.Join(t.TempDir(), "rows.csv")
		if err := os.WriteFile(file, []byte("id,account,kind,amount,suspended\nr1,zoe,credit,12.50,"+c.suspended+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		shown := s.typingOnTerminal(c.typed, strings.Fields("import "+file+" --ledger usd --create-accounts "+c.flag)...)
		if strings.Contains(shown, "[y/N]") != c.asks || (len(f.sent) > 0) != c.sends {
			t.Errorf("%s: %d operations were sent:\n%s", name, len(f.sent), shown)
		}
	}
}
