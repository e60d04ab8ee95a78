package table

import (
	"encoding/csv"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

func TestBlanksBesideQuotes(t *testing.T) {
	for text, want := range map[string][]string{
		"\"a\"\t,b":           {"a", "b"},
		"a, \"b,c\" \r\n":     {"a", "b,c"},
		"a,\"b\"\r\r\n":       {"a", "b"},
		" a ,\" b \" ":        {" a ", " b "},
		"\"a\"\" ,\"\"\" , ":  {`a" ,"`, " "},
		"\"a\" \"b\",c":       nil,
		"\"a\" x,\"b\" ,c":    nil,
		"5\" disk, \"b\" ,c ": nil,
	} {
		got, err := newCSV(iotest.OneByteReader(strings.NewReader(text)), ',').Read()
		if (err != nil) != (want == nil) || err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

// FuzzPaddingFilter checks that the filter changes nothing in a text that is valid CSV.
func FuzzPaddingFilter(f *testing.F) {
	f.Add("a, b ,\" c\"\" ,\n \"\r\n\t\n,\"\"", false)
	f.Add("\"a\"\t\t\" b\"\t ", true)
	f.Fuzz(func(t *testing.T, text string, tabs bool) {
		strict := csv.NewReader(strings.NewReader(text))
		if strict.FieldsPerRecord = -1; tabs {
			strict.Comma = '\t'
		}
		want, invalid := strict.ReadAll()
		got, err := newCSV(strings.NewReader(text), strict.Comma).ReadAll()
		if invalid == nil && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Errorf("%q, %v, want %q", got, err, want)
		}
	})
}

// FuzzStrayQuotes checks that a line that is valid CSV gets the same cells from both readers.
func FuzzStrayQuotes(f *testing.F) {
	f.Add(`a,"b,""c""",,""`)
	f.Add(`"Desk" <201>,5" disk,"""`)
	f.Fuzz(func(t *testing.T, line string) {
		want, err := strictCSV(strings.NewReader(line), ',').Read()
		row := Row{notCSV: line}
		(&Table{delimiter: ',', header: want}).readStrayQuotes(&row)
		if err == nil && !strings.ContainsAny(line, "\r\n") && (len(row.stray) > 0 || !reflect.DeepEqual(row.Cells, want)) {
			t.Errorf("%+v, want %q", row, want)
		}
	})
}
