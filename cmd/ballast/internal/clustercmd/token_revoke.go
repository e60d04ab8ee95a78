package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxSecretInput bounds what is read of standard input, in bytes.
const maxSecretInput = 4096

// revokedView is a revoked token in JSON.
type revokedView struct {
	Name  string `json:"name"`
	State string `json:"state"`
	// Made is null if the leader is too old to tell.
	Made []string `json:"made"`
}

func newTokenRevokeCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "revoke NAME|SECRET|-",
		Short: "Revoke a token: members refuse it within a second",
		Long: "Revoke a token with all its secrets, and name the tokens that it has made. Members refuse it within a second. " +
			"If you give a secret, only its hash is sent. With -, the secret comes from standard input.",
		Example: "  ballast token revoke shop\n  ballast token revoke - < leaked.token",
		Args:    cli.Args("[NAME]"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, secret, err := tokenToRevoke(a.In, args)
		if err != nil {
			return err
		}
		return a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
			if err := findLeader(ctx, c); err != nil {
				return err
			}
			var answer *ballastv1.RevokeTokenResponse
			if name != "" {
				answer, err = c.Operator().RevokeByName(ctx, name)
			} else {
				answer, err = c.Operator().RevokeBySecret(ctx, secret)
			}
			if err != nil {
				return cli.OperatorError(err)
			}
			return writeRevoked(a, cmp.Or(answer.GetName(), name), answer)
		})(cmd, args)
	}
	return cmd
}

// tokenToRevoke returns either a name or a secret. Whatever cannot be a name counts as a secret, so
// that even a damaged secret is never sent.
func tokenToRevoke(in io.Reader, args []string) (name string, _ client.Token, _ error) {
	file, isFile := in.(*os.File)
	var given string
	switch {
	case len(args) == 0 && isFile && term.IsTerminal(int(file.Fd())):
	case len(args) == 0, args[0] == "-":
		input, err := io.ReadAll(io.LimitReader(in, maxSecretInput))
		if err != nil {
			return "", "", fmt.Errorf("standard input: %w", err)
		}
		given = string(input)
	case tlsauth.CheckName(args[0]) == nil, callername.LooksLikeSession(args[0]): // a session's name may have an @
		return args[0], "", nil
	default:
		given = args[0]
	}
	switch words := strings.Fields(given); len(words) {
	case 0:
		return "", "", cli.Usagef("NAME is missing: give a token's name or its secret, or pass the secret on standard input")
	case 1:
		return "", client.Token(words[0]), nil
	default:
		return "", "", cli.Usagef("Nothing was revoked. Give one secret and nothing else: the input has %d words.", len(words))
	}
}

func writeRevoked(a *cli.App, name string, answer *ballastv1.RevokeTokenResponse) error {
	view := revokedView{Name: name, State: "revoked"}
	if answer.GetName() == "" {
		a.Note("The leader is older than 0.12.0, and does not name the tokens that %s has made. See BY in ballast token list.", name)
	} else {
		view.Made = append([]string{}, answer.GetMade()...)
	}
	g := &render.Grid{Columns: []render.Column{{Name: "name"}, {Name: "state"}}}
	g.Add(view.Name, view.State)
	if err := a.Write(g, view); err != nil {
		return err
	}
	if len(view.Made) > 0 {
		a.Note("%s has made secrets that still work, for these tokens: %s. Revoke the operators' tokens among them, "+
			"which may have made more. Revoke the others too, or replace their secrets: ballast token renew NAME --overlap 0",
			name, strings.Join(view.Made, ", "))
	}
	return nil
}
