package main

import (
	"context"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
)

// priced is a grant or an allowance as it was sent.
type priced interface {
	GetPrice() int64
	GetCurrency() string
}

// warnOfPriceInUnits says so if a price counts in an asset that is no money, such as tokens. The
// user has then most likely forgotten --currency. If the asset cannot be read, it says nothing.
func warnOfPriceInUnits(ctx context.Context, a *cli.App, c *client.Client, p priced, d denomination) {
	if a.Format != render.Table || p.GetPrice() == 0 || p.GetCurrency() != "" {
		return
	}
	ledger, err := c.Ledger(ctx, d.ledger)
	if _, isMoney := client.CurrencyScale(ledger.GetAsset()); err == nil && !isMoney {
		a.Note("The price is %s %s, which is not a currency. A price in money needs --currency, such as --currency USD.",
			d.format(p.GetPrice()), ledger.GetAsset())
	}
}
