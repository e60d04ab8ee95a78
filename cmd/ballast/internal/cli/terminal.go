package cli

import (
	"io"
	"os"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/term"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
)

// Inert replaces the marks of direction in a text for people. With such a mark, a reference could
// reverse the amount that follows it. Use it for lines that a pipe may pass on to a terminal.
func Inert(text string) string { return strings.Map(inertRune, text) }

func inertRune(r rune) rune {
	if unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
		return unicode.ReplacementChar
	}
	return r
}

// terminal is an output that gets no marks of direction, whatever the format is.
type terminal struct {
	file *os.File

	mu    sync.Mutex
	inert *transform.Writer
}

// Write implements io.Writer. A character may be split between two calls.
func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inert.Write(p)
}

// Guarded returns the streams with a filter before each output that is a terminal.
func (s Streams) Guarded() Streams {
	return Streams{In: s.In, Out: guarded(s.Out), Err: guarded(s.Err)}
}

func guarded(w io.Writer) io.Writer {
	file, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return w
	}
	return &terminal{file: file, inert: transform.NewWriter(file, runes.Map(inertRune))}
}

// IsTerminal reports whether an output of Guarded is a terminal, which should get no binary data.
func IsTerminal(w io.Writer) bool {
	_, is := w.(*terminal)
	return is
}
