package table

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
	"golang.org/x/sys/unix"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

const sample = "id,account,amount\n1,Müller,\"1,50\"\n2,alice,2\n"

func write(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// read gives the wanted columns of all rows, a row a line.
func read(t *testing.T, path string, stdin io.Reader, o Options, wanted ...string) (rows, form string, err error) {
	t.Helper()
	table, err := Open(t.Context(), path, stdin, o)
	if err != nil {
		return "", "", err
	}
	defer table.Close()
	if err := table.FindHeader(t.Context(), wanted); err != nil {
		return "", "", err
	}
	for range 2 { // the same both times
		var text strings.Builder
		for row, err := range table.Rows(t.Context()) {
			if err != nil {
				return "", "", err
			}
			if row.Problem != "" {
				text.WriteString(row.Problem + "\n")
				continue
			}
			for _, name := range wanted {
				text.WriteString(row.Cells[table.Column(name)] + "|")
			}
			text.WriteByte('\n')
		}
		if rows != "" && rows != text.String() {
			t.Fatalf("read again: %q, before %q", text.String(), rows)
		}
		rows = text.String()
	}
	return rows, table.Form(), nil
}

func TestFormsArePeoples(t *testing.T) {
	encoded := func(text string, e interface{ String(string) (string, error) }) []byte {
		out, err := e.String(text)
		if err != nil {
			t.Fatal(err)
		}
		return []byte(out)
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(sample)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	semicolons := "id;account;amount\n1;Müller;1,50\n2;alice;2\n"
	for name, c := range map[string]struct {
		content []byte
		options Options
		form    string
	}{
		"plain":              {[]byte(sample), Options{}, "columns separated by commas"},
		"mark":               {[]byte("\xEF\xBB\xBF" + sample), Options{}, "commas"},
		"Windows lines":      {[]byte(strings.ReplaceAll(sample, "\n", "\r\n")), Options{}, "commas"},
		"UTF-8 wins":         {[]byte(sample), Options{Encoding: "windows-1252"}, "commas"},
		"blank before quote": {[]byte(strings.ReplaceAll(sample, `,"`, `,  "`)), Options{}, "commas"},
		"semicolons":         {[]byte(semicolons), Options{}, "semicolons"},
		"tabs":               {[]byte(strings.ReplaceAll(semicolons, ";", "\t")), Options{}, "tabs"},
		"named delimiter":    {[]byte(strings.ReplaceAll(semicolons, ";", "^")), Options{Delimiter: "^"}, `"^"`},
		"Excel's first line": {[]byte("sep=;\n" + semicolons), Options{}, "semicolons"},
		"Windows-1252":       {encoded(semicolons, charmap.Windows1252.NewEncoder()), Options{Encoding: "Windows-1252"}, "windows-1252"},
		"named encoding":     {encoded(semicolons, charmap.Macintosh.NewEncoder()), Options{Encoding: "macintosh"}, "macintosh"},
		"UTF-16":             {encoded(semicolons, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()), Options{}, "semicolons"},
		"UTF-16 big":         {encoded(semicolons, unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder()), Options{}, "semicolons"},
		"UTF-16 unmarked": {
			encoded(semicolons, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder()), Options{Encoding: "utf-16le"}, "utf-16le",
		},
		"gzip":             {packed.Bytes(), Options{}, "gzip, columns"},
		"title above":      {[]byte("Account activity, 2026-01-01 to 2026-01-31\n\nIBAN;DE00\n" + semicolons), Options{}, "semicolons"},
		"no header":        {[]byte("1;Müller;1,50\n2;alice;2\n"), Options{Columns: []string{"id", "account", "amount"}}, "semicolons"},
		"names and header": {[]byte(semicolons), Options{Columns: []string{"ID", "account", "amount"}}, "semicolons"},
		"other letters":    {[]byte("ID, Account ,AMOUNT\n1,Müller,\"1,50\"\n2,alice,2\n"), Options{}, "commas"},
		"blank rows":       {[]byte("\n" + strings.ReplaceAll(semicolons, "\n2", "\n;;\n\n2") + ";;\n"), Options{}, "semicolons"},
		"more empty cells": {[]byte("id;account;amount\n1;Müller;1,50;;\n2;alice;2;;\n"), Options{}, "semicolons"},
	} {
		rows, form, err := read(t, write(t, c.content), nil, c.options, "id", "account", "amount")
		if err != nil || rows != "1|Müller|1,50|\n2|alice|2|\n" || !strings.Contains(form, c.form) {
			t.Errorf("%s: %q, %s, %v", name, rows, form, err)
		}
	}
	if rows, _, err := read(t, "-", strings.NewReader(sample), Options{}, "account"); err != nil || rows != "Müller|\nalice|\n" {
		t.Errorf("standard input: %q, %v", rows, err)
	}
}

func TestWorkbook(t *testing.T) {
	book := excelize.NewFile()
	for cell, value := range map[string]any{
		"A1": "Usage in November", "A3": "id", "B3": "account", "C3": "amount", "D3": "date",
		"A4": 1, "B4": "00123", "C4": 19.989999999999998, "D4": time.Date(2026, 2, 1, 12, 0, 0, 0, time.UTC), "A6": 2,
		"B6": "two\nlines", "C6": 3000,
	} {
		if err := book.SetCellValue("Sheet1", cell, value); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := book.NewSheet("Notes"); err != nil {
		t.Fatal(err)
	}
	mac := true
	path := filepath.Join(t.TempDir(), "book.xlsx")
	if err := errors.Join(book.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: &mac}), book.SaveAs(path), book.Close()); err != nil {
		t.Fatal(err)
	}
	rows, form, err := read(t, path, nil, Options{}, "id", "account", "amount", "date")
	if err != nil || rows != "1|00123|19.99|46054.5|\n2|two lines|3000||\n" || !strings.HasPrefix(form, "Excel workbook") {
		t.Errorf("%q, %s, %v", rows, form, err)
	}
	if _, _, err := read(t, path, nil, Options{Sheet: "March"}, "id"); err == nil || !strings.Contains(err.Error(), "its sheets are: Sheet1") {
		t.Errorf("another sheet: %v", err)
	}
	if _, _, err := read(t, path, nil, Options{}, "customer"); err == nil || !strings.Contains(err.Error(), "other sheets (--sheet): Notes") {
		t.Errorf("the wrong sheet: %v", err)
	}
	in, err := Open(t.Context(), path, nil, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if in.DayZero().Year() != 1904 {
		t.Errorf("dates of old Macs count from %v", in.DayZero())
	}
}

func TestNumbersOfWorkbooks(t *testing.T) {
	for stored, shown := range map[string]string{
		"19.989999999999998": "19.99", "5.0000000000000003E-2": "0.05", "1.25E+01": "12.5", "-1.48869E+03": "-1488.69",
		"1.23457E+15": "1.23457E+15", "1.23457E+11": "1.23457E+11", "1E+05": "1E+05", "12E5": "12E5", "1.2.3E+01": "1.2.3E+01", "3000": "3000",
	} {
		if got := asShown(stored); got != shown {
			t.Errorf("%s is shown as %s, want %s", stored, got, shown)
		}
	}
}

func TestWhatIsNoTableIsNamed(t *testing.T) {
	for content, want := range map[string]string{
		"":                     "is empty",
		" \n\n":                "is empty",
		"PK\x03\x04rest":       "zip archive",
		"\xD0\xCF\x11\xE0rest": "old Excel workbook",
		"%PDF-1.7":             "PDF",
		"\x1F\x8B\x08broken":   "damaged or cut short",
		"id\x00account":        "not text",
		"id,account\n1,Dvo\xf8\xe1k\n2,\xa3ukasz\n": "--encoding iso-8859-2    Dvořák, Łukasz",
		"id,account\n1,M\xfcller\n":                 "--encoding windows-1252  Müller",
		"id,account\n1,\xcb\xee\xe2\xe8\n":          "--encoding windows-1251  Лови",
		"id,account\n1,José\n2,Zo\xeb\n3,é\n":       "line 3 is not UTF-8",
		"\xEF\xBB\xBFid,account\n1,Zo\xeb\n":        "line 2 is not UTF-8",
		"\"id\" ,\"x\"\n1,2\n":                      "line 1 is not CSV",
		"Payments;;\nDay;Customer;Sum\n1;2;3\n":     "line 2 has: Day, Customer, Sum",
		"a,b\n1,2\n":                                `no column "id"; line 1 has: a, b`,
		"1,alice,credit,2026-01-01\n":               "line 1 looks like data (1, alice, credit, 2026-01-01). Name them in order with --columns",
		"id,id\n1,2\n":                              `more than one column is named "id"`,
		"id," + strings.Repeat("x", 2*maxRow):       "longer than",
		"a\x1b[31m,b\n":                             "a?[31m, b",
		strings.Repeat("column,", 10_000) + "x\n":   `no column "id"`,
	} {
		_, _, err := read(t, write(t, []byte(content)), nil, Options{}, "id")
		if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 1500 {
			t.Errorf("%.40q: %.300v, want %q", content, err, want)
		}
	}
	late := write(t, []byte("id\n"+strings.Repeat("1\n", sampleLen)+"Zo\xeb"))
	if _, _, err := read(t, late, nil, Options{}, "id"); err == nil || !strings.Contains(err.Error(), "Zoë") {
		t.Errorf("a letter after the sample: %v", err)
	}
	if _, _, err := read(t, t.TempDir(), nil, Options{}, "id"); err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Errorf("a directory: %v", err)
	}
}

func TestPipes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(path, []byte(sample), 0o600) }()
	if rows, _, err := read(t, path, nil, Options{}, "id"); err != nil || rows != "1|\n2|\n" {
		t.Errorf("%q, %v", rows, err)
	}
	if err := <-written; err != nil {
		t.Fatal(err)
	}

	// A writer that says nothing does not keep an interrupt waiting.
	silent, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := Open(ctx, path, nil, Options{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("interrupted: %v", err)
	}
}

func TestChangedInputIsNoticed(t *testing.T) {
	path := write(t, []byte(sample))
	table, err := Open(t.Context(), path, nil, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer table.Close()
	if err := table.FindHeader(t.Context(), []string{"id"}); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(sample, "2,alice", "2,carol")), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, err = range table.Rows(t.Context()) {
		if err != nil {
			break
		}
	}
	if _, ok := errors.AsType[*ChangedError](err); !ok {
		t.Errorf("got %v", err)
	}
}

func FuzzTable(f *testing.F) {
	for _, seed := range []string{sample, "sep=;\nid;a\n1;2\n", "\xFF\xFEi\x00d\x00", "id\r1\r", "\"", "id\tx\n1\t2"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		table, err := Open(t.Context(), "-", bytes.NewReader(content), Options{})
		if err != nil {
			return
		}
		defer table.Close()
		if table.FindHeader(t.Context(), []string{"id"}) != nil {
			return
		}
		for row, err := range table.Rows(t.Context()) {
			if err != nil {
				return
			}
			if row.Problem == "" && len(row.Cells) != len(table.Header()) {
				t.Fatalf("line %d has %d cells", row.Line, len(row.Cells))
			}
		}
	})
}
