package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/internal/durationflag"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/quantity"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// tokenView is a token in JSON.
type tokenView struct {
	Name    string   `json:"name"`
	Role    string   `json:"role"`
	Ledgers []string `json:"ledgers"`
	State   string   `json:"state"`
	Created string   `json:"created"`
	Expires string   `json:"expires"`
	By      string   `json:"by"`
	// RefundWithin is empty if the token has no such limit.
	RefundWithin string `json:"refund_within,omitempty"`
	// Prefix is empty if the token has none.
	Prefix string `json:"prefix,omitempty"`
	// OldSecrets are those that have not expired. Only the list has them.
	OldSecrets []secretView `json:"old_secrets,omitempty"`
	// Token is the secret. It is set only for a new token.
	Token string `json:"token,omitempty"`
}

// secretView is a replaced secret of a token in JSON.
type secretView struct {
	State   string `json:"state"`
	Created string `json:"created"`
	Expires string `json:"expires"`
	By      string `json:"by"`
}

func viewToken(t *ballastv1.Token) *tokenView {
	v := &tokenView{
		Name: t.GetName(), Role: t.GetRole(), Ledgers: append([]string{}, t.GetLedgers()...), State: stateOf(t),
		Created: timetext.Format(t.GetCreated()), Expires: timetext.Format(t.GetExpires()), By: t.GetBy(), Prefix: t.GetPrefix(),
	}
	if within := t.GetRefundWithin(); within != 0 {
		v.RefundWithin = quantity.Duration(time.Duration(within))
	}
	for i, s := range t.GetSecrets() {
		if i > 0 {
			v.OldSecrets = append(v.OldSecrets,
				secretView{State: stateOf(s), Created: timetext.Format(s.GetCreated()), Expires: timetext.Format(s.GetExpires()), By: s.GetBy()})
		}
	}
	return v
}

// expiring is a token, or one of its secrets.
type expiring interface {
	GetExpires() int64
	GetUnconfirmed() bool
}

func hasExpired(secret expiring) bool { return secret.GetExpires() <= time.Now().UnixNano() }

func stateOf(secret expiring) string {
	switch {
	case hasExpired(secret):
		return "expired"
	case secret.GetUnconfirmed():
		return "unconfirmed"
	}
	return "in force"
}

// longestDays is how long a token may be valid: ten years.
const longestDays = 3650

// unknownLedgers returns those of the names that are no ledger, if that can be told.
func unknownLedgers(ctx context.Context, c *client.Client, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, err := c.Ledger(ctx, name)
		return !errors.Is(err, client.ErrUnknownLedger)
	})
}

// NewTokenCommand returns "ballast token" with its verbs.
func NewTokenCommand(a *cli.App) *cobra.Command {
	return cli.Noun("token", "Give access to people and programs without a certificate", newTokenCreateCommand(a), newTokenListCommand(a),
		newTokenRenewCommand(a), newTokenRevokeCommand(a), newTokenConfirmCommand(a))
}

func newTokenCreateCommand(a *cli.App) *cobra.Command {
	var role, prefix, out string
	var ledgers []string
	var days int
	var refundWithin time.Duration
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a token, and print it or write it to a file",
		Long: "Create a token for a person or a program without a certificate, and print it. It cannot be shown again: the\n" +
			"cluster keeps only a hash. Programs send it as \"Authorization: Bearer TOKEN\", over TLS. " +
			"The ballast command takes it from BALLAST_TOKEN, with BALLAST_CA.\n\n" +
			"With --out, only the file gets the secret, and only you can read the file. A script can run that command again: if the file " +
			"already has this token with these rights, nothing changes. If the file has anything else, the command fails and leaves it alone.",
		Example: "  ballast token create shop --role charger --refund-within 24h --out shop.token\n" +
			"  ballast token create acme --role writer --ledger acme --prefix acme/",
		Args: cli.Args("NAME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if days < 1 || days > longestDays {
			return cli.Usagef("--days %d: it must be 1 to %d", days, longestDays)
		}
		if cmd.Flags().Changed("refund-within") && refundWithin <= 0 { // 0 would mean no limit
			return cli.Usagef("--refund-within %s: it must be positive, such as 24h", refundWithin)
		}
		if refundWithin > 0 && role != "charger" {
			return cli.Usagef("--refund-within needs --role charger. A reader cannot refund, and a writer could credit instead.")
		}
		if cmd.Flags().Changed("out") && out == "" { // such as an unset variable, in a script whose output is logged
			return cli.Usagef("--out is empty: give the name of a file")
		}
		if err := cli.CheckListed(cmd.Flags(), "ledger", ledgers); err != nil {
			return err
		}
		if err := findLeader(ctx, c); err != nil {
			return err
		}
		terms := client.TokenTerms{
			Name: args[0], Role: role, Ledgers: ledgers, Prefix: prefix, Expires: time.Now().AddDate(0, 0, days), RefundWithin: refundWithin,
		}
		if out != "" {
			return createInFile(ctx, a, c, terms, out)
		}
		secret, made, err := createToken(ctx, a, c, terms)
		if err != nil {
			return err
		}
		return writeSecret(a, secret, made)
	})
	cmd.Flags().StringVar(&role, "role", "reader", "what it may do, a `role`: reader, charger, writer or operator")
	cmd.Flags().StringSliceVar(&ledgers, "ledger", nil, "limit it to this `ledger`; can be repeated")
	cmd.Flags().Var(cli.NotEmpty(&prefix), "prefix", "a tenant's ids and accounts must begin with this `text`, such as acme/")
	cli.DaysVar(cmd.Flags(), &days, 90, "how many days it is valid")
	cmd.Flags().StringVar(&out, "out", "", "write the secret to this `file`, unless the file has the token already")
	durationflag.Var(cmd.Flags(), &refundWithin, "refund-within", 0, "let a charger refund only charges up to this age")
	return cmd
}

func createToken(ctx context.Context, a *cli.App, c *client.Client, terms client.TokenTerms) (client.Token, *ballastv1.Token, error) {
	secret, made, err := c.Operator().CreateToken(ctx, terms)
	if err != nil {
		return "", nil, cli.OperatorError(err)
	}
	for _, name := range unknownLedgers(ctx, c, terms.Ledgers) {
		a.Note("There is no ledger %s yet: this token can do nothing with it until there is.", name)
	}
	return secret, made, nil
}

func writeSecret(a *cli.App, secret client.Token, made *ballastv1.Token) error {
	view := viewToken(made)
	view.Token = string(secret)
	if a.Format == render.Table {
		fmt.Fprintln(a.Out, view.Token)
		a.Note("Keep it now: it is not shown again. %s expires at %s.", view.Name, timetext.Words(made.GetExpires()))
		return nil
	}
	g := &render.Grid{Columns: []render.Column{{Name: "name"}, {Name: "token"}, {Name: "expires"}}}
	g.Add(view.Name, view.Token, view.Expires)
	return a.Write(g, view)
}

func newTokenConfirmCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "confirm [NAME]",
		Short:   "Accept a token again after a restore, or allow the workers",
		Example: "  ballast token confirm shop\n  ballast token confirm --allow-workers",
		Args:    cli.Args("[NAME]"),
	}
	allow := cmd.Flags().Bool("allow-workers", false, "let a split or a staging copy charge cards and send events")
	confirm := a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if err := c.Operator().ConfirmToken(ctx, args[0]); err != nil {
			return cli.OperatorError(err)
		}
		g := &render.Grid{Columns: []render.Column{{Name: "name"}, {Name: "state"}}}
		g.Add(args[0], "in force")
		return a.Write(g, map[string]string{"name": args[0], "state": "in force"})
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 && !*allow {
			return cli.Usagef("NAME is missing: give the name of a token, --allow-workers, or both")
		}
		if len(args) > 0 {
			if err := confirm(cmd, args); err != nil {
				return err
			}
		}
		return a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
			return confirmWorkers(ctx, a, c, *allow)
		})(cmd, args)
	}
	return cmd
}

// confirmWorkers allows the workers of a restored cluster, or says that they still wait.
func confirmWorkers(ctx context.Context, a *cli.App, c *client.Client, allow bool) error {
	if !allow {
		if precautions, err := c.Operator().Precautions(ctx); err == nil && precautions.GetWorkersWait() {
			wait := conditions.OfRestore(!precautions.GetKeepsId())
			a.Note("note: %s: %s.", wait.What, wait.Do)
		}
		return nil
	}
	if err := c.Operator().AllowWorkers(ctx); err != nil {
		return cli.OperatorError(err)
	}
	a.Note("Top-ups and events are allowed.")
	return nil
}
