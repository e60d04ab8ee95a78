package importer

import (
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

// sheetOf returns a workbook that credits these amounts to one account.
func sheetOf(t *testing.T, amounts ...any) string {
	t.Helper()
	book := excelize.NewFile()
	defer book.Close()
	filled := errors.Join(book.SetCellStr("Sheet1", "A1", "amount"), book.SetSheetCol("Sheet1", "A2", &amounts))
	content, err := book.WriteToBuffer()
	if err := errors.Join(filled, err); err != nil {
		t.Fatal(err)
	}
	return content.String()
}

// Each of these files has a plausible reading that moves the wrong amount.
func TestAmountsAreNotMisread(t *testing.T) {
	plain := func(*Options) {}
	two := func(o *Options) { o.Credit, o.Debit = "in", "out" }
	total := func(o *Options) { o.Total = true }
	shop := func(o *Options) { o.IDFromRow, o.ToAccount, o.KindIs = true, "shop", "credit" }
	german := func(o *Options) { shop(o); o.Decimal = "comma" }
	for name, c := range map[string]struct {
		content string
		change  func(*Options)
		want    string // balances, or what the error says
	}{
		"debits with a minus":     {"id,account,in,out\n1,a,,-5\n2,a,,-2\n3,a,1,0\n", two, "a -600"},
		"a reversal among debits": {"id,account,in,out\n1,a,,5\n2,a,,-2\n", two, "line 3 has a minus sign, but the debit on line 2 does not"},
		"a reversal, with kinds": {
			"id,account,kind,amount\n1,a,debit,-2\n2,a,debit,5\n", plain, "line 2 has a minus sign, but the debit on line 3 does not",
		},
		"a dash for nothing":           {"id,account,in,out\n1,a,5,-\n2,a, – ,2\n", two, "a 300"},
		"total of debits with a minus": {"account,kind,amount\na,credit,9\na,debit,-5\n", total, "a 400"},
		"total with a negative credit": {"account,kind,amount\na,credit,-5\n", total, "it must be positive"},
		"total of two columns":         {"account,in,out\na,5.0041,\na,0.0041,\na,,2\na,,\n", func(o *Options) { two(o); total(o) }, "a 301"},
		"total above a sum":            {"text,amount\nx,0.1041\ny,0.2041\nTotal,0.3082\n", func(o *Options) { shop(o); total(o) }, "shop 31"},
		"total above an unnamed sum":   {"text,amount\nx,0.1041\ny,0.2041\n,0.3082\n", func(o *Options) { shop(o); total(o) }, "shop 31"},
		"total above a rounded sum": {"text,amount\nx,0.1041\ny,0.2041\nTotal,0.31\n", func(o *Options) {
			shop(o)
			total(o)
		}, "shop 31"},
		"subtotals": {"text,amount\nx,1\nSubtotal,1\ny,2\nSubtotal,2\n", shop, "shop 300"},
		"subtotals left out": {"text,amount\nx,1\nSubtotal,1\ny,2\nSubtotal,2\n", func(o *Options) {
			shop(o)
			o.LeaveOut = map[string][]string{"text": {"Subtotal"}}
		}, "shop 300"},
		"equal amounts and no text":   {"amount\n5\n5\n", shop, "shop 1000"},
		"dollars for euros":           {"id,account,kind,amount\n1,a,credit,$5.00\n", plain, "the ledger counts EUR"},
		"a comma without quotes":      {"id,account,kind,amount,note\n1,a,credit,1,234.50,\n", plain, "1,234.50 may be one number"},
		"a comma after every row":     {"id,account,kind,amount,note\n1,a,credit,1.00,234,\n2,a,credit,1,x,\n", plain, "a 200"},
		"numbers and text in a sheet": {sheetOf(t, 12.5, "3.000", "1,25"), german, "shop 301375"},
		"three decimals in a sheet":   {sheetOf(t, 1.125, "1,25"), shop, "if the cell is a number"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.change)
			if err == nil && got != c.want || err != nil && (got != "" || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%s, %v, want %s", got, err, c.want)
			}
		})
	}
}
