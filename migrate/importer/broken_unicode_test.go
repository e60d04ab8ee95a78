package importer

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/xuri/excelize/v2"

	"github.com/ballastdb/ballast/internal/testing/xlsx"
)

// inUTF16 returns a file with a byte order mark, and with half of an emoji in place of each *.
func inUTF16(text string) string {
	var file []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + text)) {
		if unit == '*' {
			unit = 0xD83D
		}
		file = binary.LittleEndian.AppendUint16(file, unit)
	}
	return string(file)
}

// withSharedTexts returns a workbook whose cells refer to a list of texts, as Excel's do.
func withSharedTexts(t *testing.T, text string) string {
	book := excelize.NewFile()
	defer book.Close()
	for i, line := range strings.Split(text, "\n") {
		first, _ := excelize.CoordinatesToCellName(1, i+1)
		if err := book.SetSheetRow("Sheet1", first, new(strings.Split(line, ","))); err != nil {
			t.Fatal(err)
		}
	}
	file, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func TestBrokenUnicodeIsRefusedInIDsAndAccounts(t *testing.T) {
	const header, refused = "id,account,amount,note", "half of an emoji"
	inline := func(half string) func(string) string {
		return func(row string) string {
			cells := strings.Split(row, ",")
			for i, text := range cells {
				cells[i] = `<c t="inlineStr"><is><t>` + strings.ReplaceAll(text, "*", half) + "</t></is></c>"
			}
			return xlsx.Rows(strings.ReplaceAll(header, ",", "|"), strings.Join(cells, "|")).String()
		}
	}
	for name, file := range map[string]func(row string) string{
		"UTF-16":                     func(row string) string { return inUTF16(header + "\n" + row + "\n") },
		"a workbook's escape":        inline("_xD83D_"),
		"an XML character reference": inline("&#xD83D;"),
		"a shared text":              func(row string) string { return withSharedTexts(t, header+"\n"+strings.ReplaceAll(row, "*", "\uFFFD")) },
	} {
		t.Run(name, func(t *testing.T) {
			for row, want := range map[string]string{
				"1,ann*x,5.00,x": refused, "1*x,ann,5.00,x": refused, "1,ann,5.00,hi *x": "ann 500", "1,ann😀,5.00,x": "ann😀 500",
			} {
				got, _, err := balances(t, file(row), "EUR", 2, with(allCredits, func(o *Options) { o.Reference = "note" }))
				checkOutcome(t, got, err, want)
			}
		})
	}
}
