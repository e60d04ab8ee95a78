package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/table"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const applyHelp = `Apply up to 1,000 operations of any kind as one group: all of them take effect, or none does. If one is
refused, the error names it. FILE has one operation per line; - is standard input. Empty lines and lines that
begin with # are ignored. Each line is a ballast.v1.Operation in JSON, with amounts in minor units:

  {"transfer": {"debit_account": "a", "credit_account": "b", "amount": 1200}}
  {"hold": {"account": "bob", "amount": 500, "timeout": 900000000000}}

Operations without an id get one from --id: with --id BASE these are BASE-1, BASE-2 and so on. So you can
safely repeat the command with the same --id.`

const (
	maxApplyLine = 64 << 10
	maxGroup     = 1000
)

// pointedNumber matches a field whose number has a point or an exponent, quoted or not.
var pointedNumber = regexp.MustCompile(`"(\w+)"\s*:\s*"?-?[0-9]+[.eE][0-9+-]*`)

// labelsObject matches an object of labels, whose keys and values may look like amounts.
var labelsObject = regexp.MustCompile(`"(?:labels|if_labels|ifLabels)"\s*:\s*\{(?:[^"}]|"(?:[^"\\]|\\.)*")*\}`)

// applyFlags identify the group.
type applyFlags struct {
	id, issuedAt string
	attempt      uint32
	retryRefused bool
	ifLabels     []string
}

func newApplyCommand(a *cli.App) *cobra.Command {
	var flags applyFlags
	cmd := &cobra.Command{
		Use:     "apply FILE|-",
		Short:   "Apply operations of any kind together, or none of them",
		Long:    applyHelp,
		Example: "  ballast apply month-end.ndjson --id month-end-2026-03",
		Args:    cli.Args("FILE"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		group, err := readGroup(ctx, a, args[0])
		if err != nil {
			return err
		}
		if err := flags.apply(c, group); err != nil {
			return err
		}
		return applyGroup(ctx, a, c, &flags, group)
	})
	cmd.Flags().Var(cli.NotEmpty(&flags.id), "id", "`base` for the ids of operations without one, up to 250 bytes (default: a new one)")
	cmd.Flags().StringVar(&flags.issuedAt, "issued-at", "", "`time` at which --id was created")
	cmd.Flags().Uint32Var(&flags.attempt, "attempt", 1, "number of the attempt; --retry-refused chooses it for you")
	cmd.Flags().BoolVar(&flags.retryRefused, "retry-refused", false, "if this group was refused before, try it again")
	cmd.Flags().StringArrayVar(&flags.ifLabels, "if-label", nil, "do it only if the first line's account has this label, as `KEY=VALUE`")
	cmd.Flags().Bool("dry-run", false, dryRunHelp) // see send
	return cmd
}

// groupLine is an operation and its line in the file.
type groupLine struct {
	number int
	op     *ballastv1.Operation
}

func readGroup(ctx context.Context, a *cli.App, path string) (group []groupLine, err error) {
	in, err := table.OpenText(ctx, path, a.In)
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }() // it was only read
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxApplyLine)
	for number := 1; lines.Scan(); number++ {
		text := bytes.TrimSpace(lines.Bytes())
		if len(text) == 0 || text[0] == '#' {
			continue
		}
		if len(group) == maxGroup {
			return nil, cli.Usagef("%s: a group has at most %d operations", path, maxGroup)
		}
		op := &ballastv1.Operation{}
		if pointed := pointedAmount(text); pointed != nil {
			return nil,
				cli.Usagef("%s, line %d: %s: amounts are whole minor units: in a ledger with 2 decimals, write 12.50 as 1250",
					path, number, pointed)
		}
		if err := protojson.Unmarshal(text, op); err != nil {
			if advice := misplacedInside(text); advice != "" {
				return nil, cli.Usagef("%s, line %d: %s", path, number, advice)
			}
			return nil, cli.Usagef("%s, line %d: expected an operation as JSON: %v", path, number, err)
		}
		if hasEmptyID(text) {
			return nil, cli.Usagef("%s, line %d: the id is empty: give an id that is the same in every retry, or leave the field out", path, number)
		}
		group = append(group, groupLine{number, op})
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, cli.Usagef("%s: a line is longer than %d bytes", path, maxApplyLine)
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case len(group) == 0:
		return nil, cli.Usagef("%s: no operations", path)
	}
	return group, nil
}

// hasEmptyID reports whether an operation has the field id without a value. Its message cannot tell
// that from no id.
func hasEmptyID(text []byte) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(text, &fields) == nil && (string(fields["id"]) == `""` || string(fields["id"]) == "null")
}

// pointedAmount returns the first field of money that has a point or an exponent, or nil. JSON
// reads 12.00 as the whole number 12, which is a hundredth of what the author meant.
func pointedAmount(text []byte) []byte {
	for _, match := range pointedNumber.FindAllSubmatch(labelsObject.ReplaceAll(text, nil), -1) {
		if namesMoney(opinfo.Kinds(), string(match[1])) {
			return match[0]
		}
	}
	return nil
}

// namesMoney reports whether the fields, or the messages in them, have money under this name.
func namesMoney(fields protoreflect.FieldDescriptors, name string) bool {
	if fd := fieldNamed(fields, name); fd != nil && opinfo.OfField(fd).Class() == opinfo.Money {
		return true
	}
	for i := range fields.Len() {
		if inner := fields.Get(i).Message(); inner != nil && namesMoney(inner.Fields(), name) {
			return true
		}
	}
	return false
}

// fieldNamed finds a field by either name that protojson accepts. It returns nil if there is none.
func fieldNamed(fields protoreflect.FieldDescriptors, name string) protoreflect.FieldDescriptor {
	return cmp.Or(fields.ByJSONName(name), fields.ByTextName(name))
}

// misplacedInside explains a field that belongs to the operation but was written into its kind, as
// POST /v1/groups takes it. It is empty if there is none.
func misplacedInside(text []byte) string {
	var outside map[string]json.RawMessage
	if json.Unmarshal(text, &outside) != nil {
		return ""
	}
	fields := (&ballastv1.Operation{}).ProtoReflect().Descriptor().Fields()
	for kind, value := range outside {
		var inside map[string]json.RawMessage
		fd := fieldNamed(fields, kind)
		if fd == nil || fd.Message() == nil || fd.IsMap() || json.Unmarshal(value, &inside) != nil {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(inside)) {
			if fieldNamed(fd.Message().Fields(), name) == nil && fieldNamed(fields, name) != nil {
				return fmt.Sprintf("write %q beside %q, not inside it: {%q: {...}, %q: %.40s}", name, kind, kind, name, inside[name])
			}
		}
	}
	return ""
}

// apply completes the operations with ids, stamps and attempts, and marks them as one group.
func (f *applyFlags) apply(c *client.Client, group []groupLine) error {
	if f.attempt == 0 {
		return cli.Usagef("--attempt 0: attempts count from 1")
	}
	if f.id == "" {
		if f.issuedAt != "" {
			return cli.Usagef("--issued-at needs --id, because --issued-at is the time when that id was created")
		}
		f.id = c.NewID()
	}
	labels, err := parseLabels("--if-label", f.ifLabels)
	if err != nil {
		return err
	}
	requireLabels(group[0].op, labels)
	stamp := stampOf(c, f.id)
	if f.issuedAt != "" {
		at, err := timetext.Parse(f.issuedAt)
		if err != nil {
			return cli.Usagef("--issued-at: %v", err)
		}
		stamp = at.UnixNano()
	}
	f.issuedAt = timetext.Format(stamp)
	for i, line := range group {
		op := line.op
		if !opinfo.DeriveID(op) && op.Id == "" {
			op.Id = fmt.Sprintf("%s-%d", f.id, i+1)
		}
		if op.IssuedAt == 0 {
			op.IssuedAt = stamp
		}
		if op.Attempt == 0 {
			op.Attempt = f.attempt
		}
		op.RetryRefused = op.RetryRefused || f.retryRefused
		op.Linked = i < len(group)-1
	}
	return nil
}

// appliedView is the outcome of one operation of a group, in JSON.
type appliedView struct {
	Line      int    `json:"line"`
	Operation string `json:"operation"`
	IssuedAt  string `json:"issued_at"`
	Result    string `json:"result"`
	Replayed  bool   `json:"replayed"`
	Sequence  uint64 `json:"sequence,omitempty"`
	Refusal   string `json:"refusal,omitempty"`
	Page      string `json:"page,omitempty"`
	unchargedView
	effectView
	// Only the first line has the top-ups of a preview.
	termsView
	previewView
}

// applyGroup submits the group and shows the outcome.
func applyGroup(ctx context.Context, a *cli.App, c *client.Client, flags *applyFlags, group []groupLine) error {
	ops := make([]*ballastv1.Operation, len(group))
	for i := range group {
		ops[i] = group[i].op
	}
	answer, err := send(ctx, a, c, ops...)
	var unknown *client.UnknownOutcomeError
	switch {
	case errors.As(err, &unknown):
		return wordedError{err: err, text: fmt.Sprintf("outcome of group %s unknown: %s\n"+
			"either all of the group took effect, or none of it. Run the same command again with --id %s: it takes effect "+
			"at most once", flags.id, cli.InWords(unknown.Cause), cli.ShellWord(flags.id))}
	case err != nil:
		return fmt.Errorf("%w\nnothing was done by this call (group %s)", err, flags.id)
	}
	views := make([]appliedView, len(group))
	failed := -1
	preview := answer.view()
	preview.announce(a)
	for i, r := range answer.results {
		views[i] = appliedView{
			Line: group[i].number, Operation: ops[i].GetId(), IssuedAt: timetext.Format(ops[i].GetIssuedAt()), Result: opinfo.CodeName(r.GetCode()),
			Replayed: r.GetReplayed(), Sequence: r.GetSequence(), previewView: preview, termsView: viewTerms(ops[i], answer.outcome(i)),
		}
		preview.TopUps = nil
		isShown := a.Format == render.JSON || returnsCredit(ops[i]) || len(r.GetEffect().GetChanges()) > 0 || ops[i].GetSetTopUpPolicy() != nil
		if r.GetEffect() != nil && isShown || ops[i].GetCharge() != nil && opinfo.Applied(r) {
			views[i].readEffect(ctx, a, c, ops[:i+1], r)
		}
		if !opinfo.Applied(r) && !opinfo.RefusedWithGroup(r) {
			views[i].Refusal, views[i].Page = client.DescribeRefusal(r), opinfo.RefusalPage(views[i].Result)
			if failed < 0 {
				failed = i
			}
		}
	}
	if failed < 0 {
		return showAppliedGroup(a, flags, views)
	}
	if a.Format == render.JSON {
		if err := a.Write(nil, views); err != nil {
			return err
		}
	}
	v := views[failed]
	way := "nothing in the group would take effect"
	if !answer.preview || v.Replayed { // the ids are used up
		way = wayOnForGroup(v, opinfo.OfRefusal(ops[failed], answer.results[failed]), flags)
	}
	return fmt.Errorf("refused: line %d: %s\n%s\nSee %s", v.Line, strings.TrimPrefix(v.Refusal, "refused: "), way, v.Page)
}

// readEffect shows the effect of the last of some operations, and what it has left uncharged. That
// needs its ledger's scale.
func (v *appliedView) readEffect(ctx context.Context, a *cli.App, c *client.Client, ops []*ballastv1.Operation, r *ballastv1.Result) {
	subject, last := opinfo.Name{Field: opinfo.Entry, Sequence: v.Sequence}, len(ops)-1
	if v.Sequence == 0 {
		subject = opinfo.Subject(ops[last])
	}
	switch d, err := ofSubject(ctx, c, subject, ops[:last]); {
	case err == nil:
		v.effectView = viewEffect(r.GetEffect(), d)
		if ops[last].GetCharge() != nil {
			v.unchargedView = viewUncharged(r.GetAmount(), r.GetUncharged(), d)
		}
	case v.Sequence == 0:
		a.Note("Line %d would take effect, but its amounts cannot be shown: %s", v.Line, cli.InWords(err))
	default:
		a.Note("Line %d took effect, but what it did could not be read. See: ballast operation get %s", v.Line, cli.ShellWord(v.Operation))
	}
}

func showAppliedGroup(a *cli.App, flags *applyFlags, views []appliedView) error {
	retry := retryFlags(&ballastv1.Operation{Id: flags.id, Attempt: flags.attempt})
	if err := writeApplied(a, "group "+flags.id, retry, groupGrid(views), views); err != nil {
		return err
	}
	for _, v := range views {
		if v.replaced != "" && a.Format == render.Table {
			a.Note("Line %d: %s", v.Line, v.replaced)
		}
		v.tellShortfall(a, fmt.Sprintf("Line %d: ", v.Line))
		if a.Format != render.JSON {
			v.tellWarnings(a, fmt.Sprintf("Line %d: ", v.Line))
		}
		if v.Expired != "" && a.Format != render.JSON {
			a.Note("Line %d: %s %s", v.Line, v.Expired, expiredCredit)
		}
		for _, change := range v.Changes {
			if a.Format != render.JSON && change.inWords() != "" {
				a.Note("Line %d: %s", v.Line, change.inSums())
			}
		}
	}
	return nil
}

// returnsCredit reports whether an operation may give credit back to a grant.
func returnsCredit(op *ballastv1.Operation) bool {
	return op.GetRefund() != nil || op.GetReverse() != nil || op.GetVoidHold() != nil || op.GetCaptureHold() != nil
}

// wayOnForGroup says what to do after the refusal of a group.
func wayOnForGroup(v appliedView, why opinfo.Refusal, flags *applyFlags) string {
	if why.OfID && why.Fault != opinfo.Malformed {
		return "nothing was done by this call, but the group may have taken effect before with other lines. To see what " +
			"the id was used for: ballast operation get " + cli.ShellWord(v.Operation)
	}
	if !why.Transient() {
		return fmt.Sprintf("nothing in the group %s took effect, and that answer is final", flags.id)
	}
	return fmt.Sprintf("nothing in the group %s took effect. To try again, run the same command with --id %s --retry-refused",
		flags.id, cli.ShellWord(flags.id))
}

func groupGrid(views []appliedView) *render.Grid {
	g := &render.Grid{
		Columns: []render.Column{
			{Name: "line", Right: true}, {Name: "operation"}, {Name: "result"}, {Name: "sequence", Right: true}, {Name: "issued_at"},
		},
	}
	hasExpired := slices.ContainsFunc(views, func(v appliedView) bool { return v.Expired != "" })
	hasCharge := slices.ContainsFunc(views, func(v appliedView) bool { return v.Uncharged != "" })
	if hasExpired {
		g.Columns = append(g.Columns, expiredColumn)
	}
	if hasCharge {
		g.Columns = append(g.Columns, render.Column{Name: "uncharged", Right: true})
	}
	for _, v := range views {
		cells := []string{strconv.Itoa(v.Line), v.Operation, v.resultInWords(v.Replayed), sequenceCell(v.Sequence), v.IssuedAt}
		if hasExpired {
			cells = append(cells, v.Expired)
		}
		if hasCharge {
			cells = append(cells, v.Uncharged)
		}
		g.Add(cells...)
	}
	return g
}
