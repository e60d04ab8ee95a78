package main

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/ballastdb/ballast/internal/render"
)

// screenWidth returns the columns of a terminal, at least render.Width; 0 for a file or pipe.
func screenWidth(to io.Writer) int {
	file, ok := to.(*os.File)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}
	return max(width, render.Width)
}

// sayf writes a line of prose. On a terminal it is wrapped, and continues after indent spaces.
// Files and pipes get one line, so that grep finds a whole message.
func sayf(to io.Writer, indent int, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if screenWidth(to) > 0 {
		text = render.Wrap(text, indent)
	}
	fmt.Fprintln(to, text)
}
