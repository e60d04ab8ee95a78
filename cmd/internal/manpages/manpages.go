// Package manpages writes manual pages from the help of a command line, so that both have the same
// text.
package manpages

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// Command returns the hidden command "man DIR", which is for packaging. It writes a page for root
// and for each of its commands. fail wraps its errors, except usage errors.
func Command(fail func(error) error) *cobra.Command {
	return &cobra.Command{
		Use:    "man DIR",
		Short:  "Write the manual pages into DIR",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return fail(write(cmd.Root(), args[0]))
		},
	}
}

func write(root *cobra.Command, dir string) error {
	info, err := os.Stat(dir)
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s: expected a directory, found nothing: create the directory first", dir)
	}
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%s: expected a directory, found a file", dir)
	}
	disableTag(root)
	return doc.GenManTree(root, &doc.GenManHeader{Section: "1", Source: "Ballast", Manual: "Ballast"}, dir)
}

// disableTag omits the line with the date of a page, so that the same source always gives the same
// page.
func disableTag(cmd *cobra.Command) {
	cmd.DisableAutoGenTag = true
	for _, child := range cmd.Commands() {
		disableTag(child)
	}
}
