package render

import (
	"strings"
	"testing"
)

func TestWrap(t *testing.T) {
	long := strings.Repeat("é", 70)
	for _, want := range []string{
		"", "    do:     wait\nthen ask\n", long + long,
		long + " just fits\n  here",
		"\x1b[33m" + long + "\x1b[0m just fits",
		long + "\n  ballast members add 10.0.0.1:7401; then wait",
		"Next:\n  ballast balance 'a, b' " + long + ",\n  then wait",
	} {
		if got := Wrap(strings.ReplaceAll(want, "\n  ", " "), 2); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}
