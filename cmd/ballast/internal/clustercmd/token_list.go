package clustercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
)

func newTokenListCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List tokens, and their old secrets that still work",
		Example: "  ballast token list",
		Args:    cli.Args(),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		all, err := c.Operator().Tokens(ctx)
		if err != nil {
			return cli.OperatorError(err)
		}
		if len(all) > 0 && len(all[0].GetSecrets()) == 0 {
			a.Note("warning: the leader is older than 0.12.0, so this list lacks the old secrets of renewed tokens.")
		}
		g := &render.Grid{Columns: []render.Column{
			{Name: "name"},
			{Name: "role"},
			{Name: "ledgers"},
			{Name: "state"},
			{Name: "expires", Time: true},
			{Name: "created", Wide: true},
			{Name: "by"},
			{Name: "refund_within", Wide: true},
		}}
		list := []*tokenView{}
		for _, t := range all {
			v := viewToken(t)
			list = append(list, v)
			ledgers := strings.Join(v.Ledgers, ",")
			g.Add(v.Name, v.Role, ledgers, v.State, v.Expires, v.Created, v.By, v.RefundWithin)
			for _, old := range v.OldSecrets {
				g.Add(v.Name, v.Role, ledgers, "old secret, "+old.State, old.Expires, old.Created, old.By, v.RefundWithin)
			}
		}
		return a.Write(g, map[string]any{"tokens": list})
	})
	return cmd
}
