package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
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
	if price, err = r.priceUnits().Parse(number.Decimal, scale); err != nil {
		return 0, "", fmt.Errorf("price: %w", err)
	}
	if r.priceChecks[currency] == nil {
		r.priceChecks[strings.Clone(currency)] = &cells.UnitCheck{OfPrices: true}
	}
	r.priceChecks[currency].See(number.Decimal)
	return price, currency, nil
}

// priceUnits returns the units of prices. A price has its own currency, so Unit does not apply.
func (m Mapping) priceUnits() cells.Units {
	if m.PriceUnit != "" {
		return cells.Units{Unit: m.PriceUnit, Round: m.Round}
	}
	units := m.Units
	units.Unit = ""
	return units
}

// priceEvidence returns the first doubt about the unit of the prices.
func (r *reading) priceEvidence() []evidence {
	for _, currency := range slices.Sorted(maps.Keys(r.priceChecks)) {
		found := unitEvidence(r.priceChecks[currency], r.priceUnits(), activity.ScaleOf(currency, r.scale), cmp.Or(currency, r.asset))
		if found != nil {
			return found
		}
	}
	return nil
}

func (s *Summary) addPrice(next *row) {
	if s.Priced++; s.prices == nil {
		s.prices, s.Prices = map[string]*big.Int{}, map[string]string{}
	}
	sum := cmp.Or(s.prices[next.currency], new(big.Int))
	s.prices[next.currency] = sum.Add(sum, big.NewInt(next.price))
}

func (s *Summary) finishPrices() {
	for currency, sum := range s.prices {
		scale := activity.ScaleOf(currency, s.scale)
		s.Prices[cmp.Or(currency, s.asset)] = formatSum(sum, scale, scale)
	}
}

// pricesText returns a text such as "900 JPY and 36.50 USD".
func (s *Summary) pricesText() string {
	var sums []string
	for _, currency := range slices.Sorted(maps.Keys(s.Prices)) {
		sums = append(sums, s.Prices[currency]+" "+currency)
	}
	return strings.Join(sums, " and ")
}
