package clustercmd

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/redact"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// bundleTimeout is the default timeout for collecting data from all members.
const bundleTimeout = 2 * time.Minute

// NewDebugCommand returns "ballast debug" with its verbs.
func NewDebugCommand(a *cli.App) *cobra.Command {
	return cli.Noun("debug", "Collect diagnostics", newDebugBundleCommand(a))
}

func newDebugBundleCommand(a *cli.App) *cobra.Command {
	var force, heap bool
	cmd := &cobra.Command{
		Use:   "bundle FILE [--heap] [--force]",
		Short: "Collect diagnostics from all members in one file",
		Long: "Collect diagnostics from all members in one .tar.gz: status, findings, configuration, logs, metrics and goroutines. It" +
			" contains no keys and no account data. An existing FILE is not replaced unless you add --force. - writes to standard output.",
		Example: "  ballast debug bundle ballast-debug.tar.gz",
		Args:    cli.Args("FILE"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = bundleTimeout
		}
		return a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
			if args[0] == "-" && cli.IsTerminal(a.Out) {
				return cli.Usagef("a bundle is not text, so it cannot be written to a terminal: redirect standard output to a file or another program")
			}
			to, err := a.WholeTarget(args[0], force)
			if err != nil {
				return err
			}
			view, err := collect(ctx, a, c, to.Out, heap)
			if err != nil {
				return errors.Join(cli.OperatorError(err), to.Drop())
			}
			if err := to.Keep(force); err != nil {
				return err
			}
			if args[0] == "-" {
				return nil // the bundle goes to standard output
			}
			view.File = args[0]
			return a.Write(view.grid(), view)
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
	g := &render.Grid{
		Columns: []render.Column{
			{Name: "file"}, {Name: "files", Right: true}, {Name: "bytes", Right: true, Show: render.BytesCell}, {Name: "members"},
		},
	}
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
		top: "ballast-debug-" + at.UTC().Format("20060102T150405Z"), at: at, zip: zip, tar: tar.NewWriter(zip),
		view: &bundleView{Missing: []string{}},
	}
}

// add adds a file.
func (b *bundle) add(name string, data []byte) error {
	// Members redact their files before they send them. But this command's own files were not
	// checked by anyone else.
	data = redact.Secrets(data)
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

// bundleAudit is how many operator actions are read from each member.
const bundleAudit = 1000

// memberTimeout limits the requests to one member, so that a member that hangs leaves time for the
// others.
const memberTimeout = 20 * time.Second

// collect writes a bundle with data from all members.
func collect(ctx context.Context, a *cli.App, c *client.Client, to io.Writer, heap bool) (*bundleView, error) {
	b := newBundle(to, time.Now())
	look, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	view := viewStatus(c.Operator().StatusOfAll(look))
	evidence, err := evidenceOf(ctx, a, c, view)
	if err != nil {
		return nil, err
	}
	omitProblems(evidence.Callers.Workers)
	for _, part := range []func() error{
		func() error { return b.addJSON("status.json", view) },
		func() error { return addDoctor(a, b, viewDoctor(evidence)) },
		func() error { return addSettings(ctx, c, b) },
	} {
		if err := part(); err != nil {
			return nil, err
		}
	}
	for i, m := range view.Members {
		a.Note("collecting from %s", m.Name)
		b.view.Listed++
		before := len(b.view.Missing)
		if err := addMember(ctx, c, b, m, evidence.Members[i], heap); err != nil {
			return nil, err
		}
		if len(b.view.Missing) == before {
			b.view.Members++
		}
	}
	if err := b.add("README.txt", b.readme()); err != nil {
		return nil, err
	}
	for _, what := range b.view.Missing {
		a.Note("missing: %s", what)
	}
	return b.view, b.close()
}

// omitProblems removes the texts of the workers' problems. Such a text may quote an account's id, a
// database's row or a payment processor's answer.
func omitProblems(workers *ballastv1.ListWorkersResponse) {
	for _, w := range workers.GetWorkers() {
		for _, p := range w.GetProcesses() {
			if p.GetProblem() != "" && !conditions.IsPredecessorProblem(p.GetProblem()) {
				p.Problem = "a bundle omits its text, which ballast status shows"
			}
		}
	}
}

func (b *bundle) readme() []byte {
	text := fmt.Sprintf("Debug bundle of a Ballast cluster, made %s by ballast %s.\n", b.at.UTC().Format(time.RFC3339), version.String())
	text += "docs/operating/debug-bundle.md says what is in it, and what is not: no keys, and nothing of accounts.\n"
	if len(b.view.Missing) > 0 {
		text += "\nMissing:\n  " + strings.Join(b.view.Missing, "\n  ") + "\n"
	}
	return []byte(text)
}

func (b *bundle) addJSON(name string, value any) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return err
	}
	return b.add(name, text.Bytes())
}

func (b *bundle) addProto(name string, message proto.Message) error {
	return b.add(name, []byte(protojson.MarshalOptions{Multiline: true}.Format(message)+"\n"))
}

// addDoctor adds the findings, for people and for programs.
func addDoctor(a *cli.App, b *bundle, v *doctorView) error {
	var text bytes.Buffer
	v.text(&cli.App{Out: &text, Err: a.Err, Format: render.Table})
	if err := b.add("doctor.txt", text.Bytes()); err != nil {
		return err
	}
	return b.addJSON("doctor.json", v)
}

// addSettings adds the replicated settings and their history, which only the leader provides.
func addSettings(ctx context.Context, c *client.Client, b *bundle) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	settings, err := c.Operator().Settings(ctx)
	if err != nil {
		b.missing("settings: %s", cli.InWords(err))
		return nil
	}
	if err := b.addProto("settings.json", settings); err != nil {
		return err
	}
	changes, err := c.Operator().SettingsHistory(ctx)
	if err != nil {
		b.missing("settings' history: %s", cli.InWords(err))
		return nil
	}
	return b.addProto("settings-history.json", &ballastv1.GetSettingsHistoryResponse{Changes: changes})
}

// addMember adds the data of one member, and records what is missing.
func addMember(ctx context.Context, c *client.Client, b *bundle, m *memberView, found *doctor.Member, heap bool) error {
	if m.status == nil {
		b.missing("%s: %s", m.Name, m.Error)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	dir := "members/" + m.Name + "/"
	if err := b.addProto(dir+"status.json", m.status); err != nil {
		return err
	}
	if found.Examination == nil {
		b.missing("%s: it did not examine itself: %s", m.Name, found.ExamineErr)
	} else if err := addExamination(b, dir, found.Examination); err != nil {
		return err
	}
	if entries, err := c.Operator().Audit(ctx, m.asked.Endpoint, bundleAudit); err != nil {
		b.missing("%s: audit log: %s", m.Name, cli.InWords(err))
	} else if err := b.addProto(dir+"audit.json", &ballastv1.GetAuditResponse{Entries: entries}); err != nil {
		return err
	}
	var own error // the error of writing the bundle
	err := c.Operator().CollectDebug(ctx, m.asked.Endpoint, heap, func(p client.DebugPart) error {
		if p.Problem != "" {
			b.missing("%s: %s: %s", m.Name, p.Name, p.Problem)
		}
		own = b.add(dir+fileName(p.Name), p.Data)
		return own
	})
	if own == nil && err != nil {
		b.missing("%s: what it collects: %s", m.Name, cli.InWords(err))
	}
	return own
}

// fileName returns the last part of a name that a member sent.
func fileName(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

func addExamination(b *bundle, dir string, x *ballastv1.ExamineResponse) error {
	if err := b.addProto(dir+"examination.json", x); err != nil {
		return err
	}
	var text strings.Builder
	for _, v := range x.GetConfiguration() {
		fmt.Fprintf(&text, "%s = %q  # %s\n", v.GetKey(), v.GetValue(), v.GetOrigin())
	}
	return b.add(dir+"configuration.txt", []byte(text.String()))
}
