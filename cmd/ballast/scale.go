package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cells"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// denomination says how amounts of a ledger are counted.
type denomination struct {
	ledger string
	scale  uint32
	asset  string // only from ofLedger
}

func (d denomination) format(units int64) string { return amount.Format(units, d.scale) }

// parse reads an amount that the user gave for what, a flag or an argument.
func (d denomination) parse(what, text string) (int64, error) {
	units, err := amount.Parse(text, d.scale)
	if plain, ok := cells.Plain(text); ok && errors.Is(err, amount.ErrSyntax) { // 1,234.50 or 50,00
		units, err = amount.Parse(plain, d.scale)
	}
	switch {
	case errors.Is(err, amount.ErrTooManyDecimals):
		return 0, usagef("%s %s has too many decimals: ledger %q counts in steps of %s and nothing is rounded",
			what, text, d.ledger, d.format(1))
	case errors.Is(err, amount.ErrSyntax):
		return 0, usagef("%s %q is not a plain decimal: write digits and a point, such as %s", what, text, d.format(1_250_075))
	case err != nil:
		return 0, usagef("%s: %v", what, err)
	case d.scale < 3 && cells.Thousands(text):
		whole, decimals, _ := strings.Cut(text, ".")
		return 0, usagef("%s %s may mean %s or %s%s: write it without separators between thousands and with at most %d decimals",
			what, text, whole, whole, decimals, d.scale)
	}
	return units, nil
}

func (d denomination) parsePositive(what, text string) (int64, error) {
	units, err := d.parse(what, text)
	switch {
	case err != nil || units > 0:
		return units, err
	case strings.HasPrefix(what, "--"):
		return 0, usagef("%s %s must be positive", what, text)
	}
	return 0, usagef("%s %s must be positive: debit lowers a balance, credit raises it", what, text)
}

// ofAccount returns an account's ledger and scale. They never change, so any member's answer will
// do. Only a majority can say that an account does not exist.
func ofAccount(ctx context.Context, c *client.Client, id string) (denomination, error) {
	account, err := c.Account(ctx, id, client.Stale())
	if err != nil {
		account, err = c.Account(ctx, id)
	}
	if err != nil {
		return denomination{}, accountError(err, id)
	}
	return of(account), nil
}

func of(account *ballastv1.Account) denomination {
	return denomination{ledger: account.GetLedger(), scale: account.GetScale()}
}

// accountError explains that an account does not exist.
func accountError(err error, id string) error {
	if errors.Is(err, client.ErrUnknownAccount) {
		return fmt.Errorf("there is no account %q", id)
	}
	return err
}

// ofLedger returns a ledger's scale.
func ofLedger(ctx context.Context, c *client.Client, name string, options ...client.ReadOption) (denomination, error) {
	ledgers, err := c.Ledgers(ctx, options...)
	if err != nil {
		return denomination{}, err
	}
	for _, l := range ledgers {
		if l.GetName() == name {
			return denomination{ledger: name, scale: l.GetScale(), asset: l.GetAsset()}, nil
		}
	}
	return denomination{}, fmt.Errorf("there is no ledger %q; make it with: ballast ledger create %s --asset ASSET --scale N", name, name)
}
