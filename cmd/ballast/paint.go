package main

import (
	"io"
	"os"

	"github.com/ballastdb/ballast/internal/doctor"
)

// paint colours a text by its severity, if it goes to a terminal and NO_COLOR is not set.
func paint(to io.Writer, severity doctor.Severity, text string) string {
	if os.Getenv("NO_COLOR") != "" || screenWidth(to) == 0 {
		return text
	}
	colour := map[doctor.Severity]string{doctor.Note: "36", doctor.Warning: "33", doctor.Critical: "1;31"}[severity]
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}
