package importer

import (
	"encoding/csv"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The files in testdata/unicode have characters that are new since Unicode 15. Each RELEASE-entries
// is the export of a ledger into which that release has imported them: 0.13.0 built with Go 1.26,
// and 0.14.0 with Go 1.27.

func readUnicodeFile(t *testing.T, name string) string {
	data, err := os.ReadFile("testdata/unicode/" + name + ".csv")
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// storeOfRelease returns a store with the accounts and the credits that a release has booked.
func storeOfRelease(t *testing.T, release string) *fakeStore {
	export := csv.NewReader(strings.NewReader(readUnicodeFile(t, release+"-entries")))
	export.Comment = '#'
	entries, err := export.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	store := newFakeStore()
	for _, entry := range entries[1:] {
		field := func(name string) string { return entry[slices.Index(entries[0], name)] }
		op, account := &ballastv1.Operation{Id: field("operation"), Attempt: 1}, field("credit_account")
		switch field("kind") {
		case "account_created":
			op.Kind = &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{Account: account, Ledger: "czk"}}
		case "credit":
			units, err := amount.Parse(field("amount"), 2)
			if err != nil {
				t.Fatal(err)
			}
			if at, err := time.Parse(time.RFC3339, field("event_time")); err == nil {
				op.EventTime = at.UnixNano()
			}
			op.Kind = &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: account, Amount: units}}
		default:
			continue
		}
		store.answer(op)
	}
	return store
}

// importInto imports credits, and returns by how much all balances have grown.
func importInto(t *testing.T, store *fakeStore, content string, flags func(*Options)) (grown int64, _ error) {
	for _, a := range store.accounts {
		grown -= a.GetPosted()
	}
	options := optionsFor(writeFile(t, content))
	options.Mapping = DefaultMapping()
	with(allCredits, flags)(&options)
	report, err := Run(t.Context(), store, options)
	if err == nil && !report.Clean() {
		t.Errorf("%+v", report)
	}
	for _, a := range store.accounts {
		grown += a.GetPosted()
	}
	return grown, err
}

func TestNoRowWithNewLettersIsBookedTwice(t *testing.T) {
	untimed := func(o *Options) { o.IDFromRow = true }
	timed := func(o *Options) { o.IDFromRow, o.Time = true, "day" }
	for name, c := range map[string]struct {
		flags  func(*Options)
		newRow string // of 9.00
	}{
		"header":               {untimed, "ann-header,9.00,z"},
		"header-timed":         {timed, "2026-01-22,ann-header-timed,9.00,x"},
		"cell":                 {untimed, "ann-cell,9.00,\U000105D2\u0307"},
		"cell-timed":           {timed, "2026-01-22,ann-cell-timed,9.00,\U000105D2\u0307"},
		"account":              {untimed, "\U000105D2\u0307,9.00"},
		"id":                   {with(), "4,a\u1ACF\u0323,9.00"},
		"total":                {func(o *Options) { o.Total = true }, "new,9.00,x"},
		"letter-before-number": {untimed, "new,9.00,x"},
	} {
		for _, release := range []string{"0.13.0", "0.14.0"} {
			t.Run(name+" after "+release, func(t *testing.T) {
				store, content := storeOfRelease(t, release), readUnicodeFile(t, name)
				for _, step := range []struct {
					content string
					want    int64
				}{{content, 0}, {content + c.newRow + "\n", 900}, {content + c.newRow + "\n", 0}} {
					if grown, err := importInto(t, store, step.content, with(c.flags, accept(aboutNames))); grown != step.want || err != nil {
						t.Fatalf("%+q: booked %d, want %d: %v", step.content, grown, step.want, err)
					}
				}
			})
		}
	}
}

func TestATotalWithNewLettersCannotGrow(t *testing.T) {
	content := readUnicodeFile(t, "total") + "ann-total,9.00,z\n"
	grown, err := importInto(t, storeOfRelease(t, "0.13.0"), content, func(o *Options) { o.Total = true })
	if grown != 0 || err == nil || !strings.Contains(err.Error(), "an earlier --total included") {
		t.Errorf("booked %d: %v", grown, err)
	}
}
