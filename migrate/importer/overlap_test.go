package importer

import (
	"os"
	"strings"
	"testing"
)

// daily returns a function that imports one content after another under the same file name.
func daily(t *testing.T, options *Options) (*fakeStore, func(content string) error) {
	t.Helper()
	store := newFakeStore()
	options.File = writeFile(t, "")
	return store, func(content string) error {
		if err := os.WriteFile(options.File, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Run(t.Context(), store, *options)
		return err
	}
}

func TestTotalOfAGrownFileIsRefused(t *testing.T) {
	options := optionsFor("")
	options.Mapping = Mapping{Account: "account", Amount: "amount", KindIs: "credit", Total: true, MajorUnits: true}
	store, load := daily(t, &options)
	for _, c := range []struct {
		rows, prefix string
		refused      bool
		want         int64
	}{
		{"1,a,1\n2,a,2\n", "", false, 300},
		{"2,a,2\n1,a,1\n", "", false, 300},
		{"3,a,4\n2,a,2\n1,a,1\n", "", true, 300},
		{"3,a,4\n2,a,2\n1,a,1\n", "", true, 300},
		{"3,a,4\n", "", false, 700},
		{"3,a,4\n4,a,1\n", "april-", false, 1200},
	} {
		options.IDPrefix = c.prefix
		err := load("day,account,amount\n" + c.rows)
		if got := store.accounts["a"].GetPosted(); got != c.want || (err != nil) != c.refused {
			t.Fatalf("%q: %d, want %d: %v", c.rows, got, c.want, err)
		}
	}
}

func TestDuplicatesUnderTheSameFileName(t *testing.T) {
	options := optionsFor("")
	_, load := daily(t, &options)
	if err := load(header + "1,a,1993-01-01,credit,5.00,\n"); err != nil {
		t.Fatal(err)
	}
	if err := load(header + "2,a,1993-01-01,credit,5.00,\n"); err == nil || !strings.Contains(err.Error(), "possible duplicates") {
		t.Error(err)
	}
}

// A bank's next export numbers its rows anew, and lists as booked what was pending.
func TestBankExportsOverlap(t *testing.T) {
	for name, c := range map[string]struct{ header, first, second string }{
		"swedbank-se": {
			"Radnummer,Kontonummer,Valuta,Transaktionsdag,Referens,Belopp\n",
			"1,a,CZK,2026-11-28,x,1\n", "1,a,CZK,2026-11-30,y,2\n2,a,CZK,2026-11-28,x,1\n",
		},
		"sparkasse": {
			"Buchungstag;Verwendungszweck;Kontonummer;Betrag;Waehrung;Info\n",
			"05.12.26;x;a;3,00;CZK;Umsatz vorgemerkt\n", "06.12.26;x;a;3,00;CZK;Umsatz gebucht\n",
		},
		"paypal-de": {
			"Datum,Uhrzeit,Währung,Brutto,Absender E-Mail-Adresse,Transaktionscode,Auswirkung auf Guthaben\n",
			"18.06.2026,07:47:30,CZK,3,a,T1,Memo\n", "19.06.2026,07:47:30,CZK,3,a,T2,Haben\n",
		},
	} {
		options := optionsFor("")
		var err error
		if options.Mapping, err = LoadMapping(name); err != nil {
			t.Fatal(err)
		}
		store, load := daily(t, &options)
		for _, rows := range []string{c.first, c.second} {
			if err := load(c.header + rows); err != nil {
				t.Fatal(err)
			}
		}
		if got := store.accounts["a"].GetPosted(); got != 300 {
			t.Errorf("%s: %d, want 300", name, got)
		}
	}
}
