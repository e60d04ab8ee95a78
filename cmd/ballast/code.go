package main

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func newCodeCommand(a *cli.App) *cobra.Command {
	return cli.Noun("code", "Name the codes that classify entries", newCodeNameCommand(a), newCodeRenameCommand(a), newCodeListCommand(a))
}

const codeLedgerUsage = "the code's `ledger` (default: the only one)"

func newCodeNameCommand(a *cli.App) *cobra.Command {
	var ledger string
	cmd := &cobra.Command{
		Use:   "name NUMBER NAME",
		Short: "Give a code a name",
		Long: "Give a code a name, which --code accepts and statements show. In its ledger, the name stands for this number forever. " +
			"Repeating the command changes nothing.",
		Example: "  ballast code name 101 gpt-4 --ledger usd",
		Args:    cli.Args("NUMBER", "NAME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		var code codeFlag
		if err := code.Set(args[0]); err != nil || code.number == 0 {
			return cli.Usagef("NUMBER %q: expected a whole number from 1 to 4294967295, as in: ballast code name 101 gpt-4", args[0])
		}
		return changeCode(ctx, a, c, ledger, func(ledger string) (*ballastv1.NamedCode, error) {
			return c.NameCode(ctx, ledger, code.number, args[1])
		})
	})
	cmd.Flags().StringVar(&ledger, "ledger", "", codeLedgerUsage)
	return cmd
}

func newCodeRenameCommand(a *cli.App) *cobra.Command {
	var ledger string
	cmd := &cobra.Command{
		Use:   "rename NAME NEW_NAME",
		Short: "Change the name that is shown for a code",
		Long: "Change the name that is shown for a code, also in its earlier entries. The former name keeps working, " +
			"so programs and their retries are not affected. No other code can get it.",
		Example: "  ballast code rename gpt-4 gpt-4-0613 --ledger usd",
		Args:    cli.Args("NAME", "NEW_NAME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		return changeCode(ctx, a, c, ledger, func(ledger string) (*ballastv1.NamedCode, error) {
			return c.RenameCode(ctx, ledger, args[0], args[1])
		})
	})
	cmd.Flags().StringVar(&ledger, "ledger", "", codeLedgerUsage)
	return cmd
}

// changeCode changes the name of a code, and shows the code.
func changeCode(ctx context.Context, a *cli.App, c *client.Client, ledger string, change func(string) (*ballastv1.NamedCode, error)) error {
	ledger, err := ledgerOrOnly(ctx, c, ledger, namesHaveALedger)
	if err != nil {
		return err
	}
	code, err := change(ledger)
	said, _ := errors.AsType[*client.StatusError](err)
	switch {
	case errors.Is(err, client.ErrCodeTaken):
		return errors.New(said.Message)
	case err != nil:
		return ledgerError(err, ledger)
	}
	view := viewCode(ledger, code)
	return a.Write(codeGrid(view), view)
}

const namesHaveALedger = "each ledger has its own names for codes"

// ledgerOrOnly returns the given ledger, or else the only one that the caller may use. why says why
// one is needed.
func ledgerOrOnly(ctx context.Context, c *client.Client, given, why string) (string, error) {
	if given != "" {
		return given, nil
	}
	ledgers, err := c.Ledgers(ctx)
	if err != nil {
		return "", err
	}
	if len(ledgers) != 1 {
		return "", cli.Usagef("--ledger is missing: %s (see: ballast ledger list)", why)
	}
	return ledgers[0].GetName(), nil
}

// ledgerError explains that a ledger does not exist.
func ledgerError(err error, name string) error {
	if errors.Is(err, client.ErrUnknownLedger) {
		return missingf("unknown_ledger", "there is no ledger %q. To see all: ballast ledger list", name)
	}
	return err
}

type codeView struct {
	Ledger      string   `json:"ledger"`
	Code        uint32   `json:"code"`
	Name        string   `json:"name"`
	FormerNames []string `json:"former_names"`
}

type codeList struct {
	Codes []codeView `json:"codes"`
	Read  *readView  `json:"read,omitempty"`
}

func viewCode(ledger string, code *ballastv1.NamedCode) codeView {
	return codeView{ledger, code.GetCode(), code.GetName(), append([]string{}, code.GetFormerNames()...)}
}

func codeGrid(codes ...codeView) *render.Grid {
	renamed := slices.ContainsFunc(codes, func(v codeView) bool { return len(v.FormerNames) > 0 })
	g := &render.Grid{Columns: []render.Column{
		{Name: "ledger"}, {Name: "code", Right: true}, {Name: "name"}, {Name: "former_names", Wide: !renamed},
	}}
	for _, v := range codes {
		g.Add(v.Ledger, strconv.FormatUint(uint64(v.Code), 10), v.Name, strings.Join(v.FormerNames, " "))
	}
	return g
}

func newCodeListCommand(a *cli.App) *cobra.Command {
	var read readFlags
	var ledger string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the codes that have a name",
		Example: "  ballast code list --ledger usd",
		Args:    cli.Args(),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, _ []string) (err error) {
		ledgers := []*ballastv1.Ledger{{Name: ledger}}
		if ledger == "" {
			if ledgers, err = c.Ledgers(ctx, read.options()...); err != nil {
				return err
			}
		}
		list := codeList{Codes: []codeView{}}
		for _, l := range ledgers {
			codes, err := c.Codes(ctx, l.GetName(), read.options()...)
			if err != nil {
				return ledgerError(err, l.GetName())
			}
			for _, code := range codes {
				list.Codes = append(list.Codes, viewCode(l.GetName(), code))
			}
		}
		list.Read = read.viewIfStale()
		return read.write(a, codeGrid(list.Codes...), list)
	})
	cmd.Flags().Var(cli.NotEmpty(&ledger), "ledger", "only the codes of this `ledger`")
	read.addFlags(cmd.Flags())
	return cmd
}

// codeFlag is a code, given by its number or by its name.
type codeFlag struct {
	number uint32
	name   string
}

func (f *codeFlag) Type() string { return "code" }

func (f *codeFlag) String() string { return client.CodeLabel(f.number, f.name) }

func (f *codeFlag) Set(text string) (err error) {
	if n, err := strconv.ParseUint(text, 0, 32); err == nil { // like other flags, it takes 0x65 too
		*f = codeFlag{number: uint32(n)}
		return nil
	}
	f.number, f.name, err = limits.ParseCode(text)
	return err
}

// statementFilter has the flags that select entries of a statement by what they say.
type statementFilter struct {
	code      codeFlag
	reference string
	kinds     []string
}

func (f *statementFilter) addFlags(flags *pflag.FlagSet) {
	flags.Var(&f.code, "code", "only entries with this code, a number or its name; 0: those without one")
	flags.StringVar(&f.reference, "reference", "", "only entries with exactly this reference `text`")
	flags.StringArrayVar(&f.kinds, "kind", nil, "only this `kind`, such as debit or reversal; can be repeated")
}

func (f *statementFilter) apply(flags *pflag.FlagSet, to *client.Stretch) error {
	if flags.Changed("reference") && f.reference == "" {
		return cli.Usagef("--reference is empty: give the text to look for, or leave the flag out to get all entries")
	}
	if to.Reference = f.reference; flags.Changed("code") {
		to.Code = f.code.String()
	}
	kinds, err := cli.ParseKinds(f.kinds)
	if len(kinds) > 0 {
		to.Kinds = new(client.Kinds(kinds))
	}
	return err
}

// readNames reads the names of codes if --code has one. A name belongs to a ledger, so the watch is
// then limited to that ledger.
func (f *watchFlags) readNames(ctx context.Context, c *client.Client) (err error) {
	if !slices.ContainsFunc(f.codes, func(text string) bool { return limits.CheckCodeName(text) == nil }) {
		return nil
	}
	if f.ledger, err = ledgerOrOnly(ctx, c, f.ledger, namesHaveALedger); err != nil {
		return err
	}
	f.names, err = c.Codes(ctx, f.ledger)
	return ledgerError(err, f.ledger)
}

// codeProblem returns why client.Codes.Number failed.
func codeProblem(err error) string {
	if invalid, is := errors.AsType[*client.InvalidError](err); is {
		return invalid.Problem
	}
	return err.Error()
}
