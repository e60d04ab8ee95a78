package main

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/redact"
	"github.com/ballastdb/ballast/internal/render"
)

// bundleTimeout is the default timeout for collecting data from all members.
const bundleTimeout = 2 * time.Minute

func newDebugBundleCommand(a *app) *cobra.Command {
	var force, heap bool
	cmd := &cobra.Command{
		Use:   "bundle FILE [--heap] [--force]",
		Short: "Collect diagnostics from all members in one file",
		Long: "Collect diagnostics from all members in one .tar.gz: status, findings, configuration, logs, metrics and goroutines. It" +
			" contains no keys and no account data. An existing FILE is not replaced unless you add --force. - writes to standard output.",
		Example: "  ballast debug bundle ballast-debug.tar.gz",
		Args:    args("FILE"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.timeout = bundleTimeout
		}
		return a.bounded(func(ctx context.Context, c *client.Client, args []string) error {
			if args[0] == "-" && stdoutIsTerminal(a.out) {
				return usagef("-: a bundle is not text: redirect standard output to a file or another program")
			}
			to, err := a.wholeTarget(args[0], force)
			if err != nil {
				return err
			}
			view, err := a.collect(ctx, c, to.out, heap)
			if err != nil {
				return errors.Join(operatorError(err), to.drop())
			}
			if err := to.keep(force); err != nil {
				return err
			}
			if args[0] == "-" {
				return nil // the bundle goes to standard output
			}
			view.File = args[0]
			return a.write(view.grid(), view)
		})(cmd, args)
	}
	cmd.Flags().BoolVar(&heap, "heap", false, "include heap profiles")
	cmd.Flags().BoolVar(&force, "force", false, "replace FILE if it exists")
	return cmd
}

// bundleView describes a finished bundle in JSON.
type bundleView struct {
	File  string `json:"file"`
	Files int    `json:"files"`
	Bytes int64  `json:"bytes"`
	// Members is how many of the Listed members sent everything.
	Members int `json:"members"`
	Listed  int `json:"listed"`
	// Missing describes what could not be collected.
	Missing []string `json:"missing"`
}

func (v *bundleView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{{Name: "file"}, {Name: "files", Right: true}, {Name: "bytes", Right: true, Show: render.BytesCell}, {Name: "members"}}}
	g.Add(v.File, fmt.Sprint(v.Files), fmt.Sprint(v.Bytes), fmt.Sprintf("%d of %d", v.Members, v.Listed))
	return g
}

// bundle is a tar file that is being written. All its content passes through add.
type bundle struct {
	top  string
	at   time.Time
	zip  *gzip.Writer
	tar  *tar.Writer
	view *bundleView
}

func newBundle(to io.Writer, at time.Time) *bundle {
	zip := gzip.NewWriter(to)
	return &bundle{
		top: "ballast-debug-" + at.UTC().Format("20060102T150405Z"), at: at, zip: zip, tar: tar.NewWriter(zip), view: &bundleView{Missing: []string{}},
	}
}

// add adds a file.
func (b *bundle) add(name string, data []byte) error {
	// Members redact their files before they send them. But this command's own files were not
	// checked by anyone else.
	data = redact.PrivateKeys(data)
	header := &tar.Header{Name: b.top + "/" + name, Mode: 0o600, Size: int64(len(data)), ModTime: b.at, Typeflag: tar.TypeReg}
	if err := b.tar.WriteHeader(header); err != nil {
		return err
	}
	_, err := b.tar.Write(data)
	b.view.Files++
	b.view.Bytes += int64(len(data))
	return err
}

// missing records something that could not be collected.
func (b *bundle) missing(format string, args ...any) {
	b.view.Missing = append(b.view.Missing, fmt.Sprintf(format, args...))
}

func (b *bundle) close() error { return errors.Join(b.tar.Close(), b.zip.Close()) }
