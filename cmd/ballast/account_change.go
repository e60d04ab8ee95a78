package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// accountChange is a command that changes the account in its first argument. It can build its
// operation without sending it, so ballast each can apply it to many accounts. Its PreRunE has the
// checks that need no account.
type accountChange struct {
	*cobra.Command
	operationFlags
	// build returns the operation, without the id and the other operationFlags.
	build func(ctx context.Context, c *client.Client, t target) (*ballastv1.Operation, error)
}

// target is an account for which a command builds its operation.
type target struct {
	account *ballastv1.Account
	// args are the command's arguments. The first is the account's id.
	args []string
	// first is the entry that the operation's id has made, or nil: see firstEntry.
	first *ballastv1.Entry
}

// newAccountChange returns a command that submits what its build returns. A command that needs more
// of the account than its ledger, or has more to tell, replaces RunE.
func newAccountChange(a *cli.App, cmd *cobra.Command) *accountChange {
	change := &accountChange{Command: cmd}
	change.addFlags(cmd.Flags())
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		account, err := anyCopyOf(ctx, c, args[0])
		if err != nil {
			return err
		}
		_, err = change.submit(ctx, a, c, target{account: account, args: args})
		return err
	})
	return change
}

// submit builds the operation, submits it, and shows its outcome.
func (cmd *accountChange) submit(ctx context.Context, a *cli.App, c *client.Client, t target) (*ballastv1.Operation, error) {
	op, err := cmd.build(ctx, c, t)
	if err != nil {
		return nil, err
	}
	return op, applyAndSubmit(ctx, a, c, &cmd.operationFlags, op, of(t.account))
}
