package importer

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/views/activity"
)

// parsePrice returns what the customer paid for a row's credit. The price is 0 if the row has none.
// The currency is empty for the ledger's asset.
func (r *reading) parsePrice(row []string, free bool) (price int64, currency string, err error) {
	text := optionalCell(row, r.price)
	if text == "" {
		return 0, "", nil
	}
	currency = strings.ToUpper(cmp.Or(optionalCell(row, r.priceCurrency), r.PriceCurrencyIs))
	if _, known := client.CurrencyScale(currency); strings.EqualFold(currency, r.asset) {
		currency = ""
	} else if currency != "" && !known {
		return 0, "", fmt.Errorf("currency %.20q of the price must be a code such as USD", currency)
	}
	number, err := r.table.Number(text, r.notation)
	_, ledgerIsMoney := client.CurrencyScale(r.asset)
	switch {
	case err != nil:
		return 0, "", fmt.Errorf("price: %w", err)
	case isZero(number.Decimal) && free:
		return 0, "", nil
	case free:
		return 0, "", errors.New("the row says that it is free, but has a price")
	case isZero(number.Decimal) || strings.HasPrefix(number.Decimal, "-"):
		return 0, "", fmt.Errorf("price %.40q: it must be more than 0 (--free names a column for credit that was not paid for)", text)
	case number.Currency != "" && (currency == "" && !ledgerIsMoney || !number.Fits(cmp.Or(currency, r.asset))):
		return 0, "", fmt.Errorf("price %.40q: it is not in %s (give --price-currency or --price-currency-is)", text, cmp.Or(currency, r.asset))
	}
	scale := activity.ScaleOf(currency, r.scale)
	if price, err = r.Units.OfPrices().Parse(number.Decimal, scale); err != nil {
		return 0, "", fmt.Errorf("price: %w", err)
	}
	if r.MinorUnits && r.priceWarning == "" && strings.Contains(number.Decimal, ".") && scale > 0 {
		r.priceWarning = fmt.Sprintf("--minor-units applies to prices too, so the price %s is read as %s. "+
			"If only the amounts are in minor units, give --unit %s",
			number.Decimal, amount.Format(price, scale), cells.LikelyUnit(r.scale, r.asset))
	}
	return price, currency, nil
}
