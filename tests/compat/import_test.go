//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/testing/xlsx"
)

// importedFile is a file that 0.2.0 imports correctly. In its texts, ACCT stands for the account.
type importedFile struct {
	name, flags string
	first       string
	// later is the export of a later day. It may repeat rows of the first, and adds one movement.
	later string
	want  int64 // the balance after both
}

func importedFiles() []importedFile {
	const (
		bank  = "date;text;amount;balance\n14.10.2026;Top-up;300,00;300,00\n15.10.2026;Fee;-5,00;295,00\n15.10.2026;Fee;-5,00;290,00\n"
		mt940 = "Buchungstag;Verwendungszweck;Kontonummer;Betrag;Waehrung;Info\n05.12.26;Nr 1;ACCT;67,50;EUR;Umsatz gebucht\n" +
			"06.12.26;Nr 2;ACCT;1,00;EUR;Umsatz vorgemerkt\n"
		ing = "Buchung;Auftraggeber/Empf\xE4nger;Buchungstext;Verwendungszweck;Betrag;W\xE4hrung\n09.12.2026;ACCT;Lastschrift;Nr " +
			"1;13,98;EUR\n"
		swedbank = "Radnummer,Kontonummer,Valuta,Transaktionsdag,Referens,Belopp\n"
		aws      = "identity/LineItemId,lineItem/UsageAccountId,lineItem/UsageStartDate,lineItem/CurrencyCode,lineItem/UnblendedCost\n"
		stripe   = "balance_transaction_id,created_utc,currency,gross,reporting_category,source_id,customer_id\n" +
			"txn_1,2026-11-02 10:00:00,eur,119.00,charge,ch_1,ACCT\ntxn_2,2026-11-05 00:00:00,eur,-97.08,payout,po_1,\n"
		paypal = "Datum,Uhrzeit,Status,Währung,Brutto,Absender E-Mail-Adresse,Transaktionscode,Auswirkung auf Guthaben\n" +
			"18.06.2026,07:47:30,Abgeschlossen,EUR,50,ACCT,T1,Haben\n18.06.2026,08:00:00,Ausstehend,EUR,9,ACCT,T2,Memo\n"
		own = "id,account,kind,amount,Original currency,Card type,Status\nown-1,ACCT,CREDIT,5.00 CR,USD,debit,Completed\n"
	)
	// 0.2.0 rounded the text cells of these rows.
	longIDs := []string{"id|account|kind|amount", "1735171200.123456|long-ids|credit|5"}
	longTexts := []string{"nr|x|amount", "1735171200.123456|<c><v>1E+05</v></c>|<c><v>19.989999999999998</v></c>"}
	return []importedFile{
		{"bank", "--id-from-row --to-account ACCT --signed --time date --expect balance", bank, bank + "15.10.2026;Fee;-5,00;285,00\n", 28500},
		{"no-time", "--id-from-row --kind-is credit", "day,account,amount\n2025-10-31,ACCT,5\n", "day,account,amount\n2025-11-30,ACCT,5\n", 1000},
		{"prefix", "--id-from-row --kind-is credit --id-prefix p-", "account,amount\nACCT,5\n", "account,amount\nACCT,5\nACCT,5\n", 1000},
		{"sparkasse", "--map sparkasse", mt940, mt940 + "07.12.26;Nr 2;ACCT;1,00;EUR;Umsatz gebucht\n", 6850},
		{"ing", "--map ing-de", ing, ing + "10.12.2026;ACCT;Gutschrift;Nr 2;1,00;EUR\n", 1498},
		{
			"swedbank", "--map swedbank-se", swedbank + "1,ACCT,EUR,2026-11-28,x,1.00\n",
			swedbank + "1,ACCT,EUR,2026-11-30,y,2.00\n2,ACCT,EUR,2026-11-28,x,1.00\n", 300,
		},
		{"aws", "--map aws-usage", aws + "k1,ACCT,2025-10-14T00:00:00Z,EUR,1.254\n", aws + "k2,ACCT,2025-11-14T00:00:00Z,EUR,1.254\n", -250},
		{"stripe", "--map stripe", stripe, stripe + "txn_3,2026-11-06 10:00:00,eur,-19.00,refund,re_1,ACCT\n", 10000},
		{"paypal", "--map paypal-de", paypal, paypal + "19.06.2026,07:47:30,Abgeschlossen,EUR,9,ACCT,T3,Haben\n", 5900},
		{"own-ids", "--signed", own, own + "own-2,ACCT,DEBIT,2.00 DR,GBP,credit,Completed\n", 300},
		{"no-header", "--columns id,account,amount", "plain-1,ACCT,5\n", "plain-1,ACCT,5\nplain-2,ACCT,5\n", 1000},
		{"long-ids", "", xlsx.Rows(longIDs...).String(), xlsx.Rows(append(longIDs, "1735171299.123456|long-ids|credit|5")...).String(), 1000},
		{
			"long-texts", "--id-from-row --to-account ACCT --kind-is credit",
			xlsx.Rows(longTexts...).String(), xlsx.Rows(append(longTexts, "2|x|1")...).String(), 2099,
		},
	}
}

// rewritten has changes to the first files after which the import must stop and ask, if 0.2.0
// imported them.
var rewritten = map[string]*strings.Replacer{
	"no-time": strings.NewReplacer(",5\n", ",5.00\n"),
	"aws":     strings.NewReplacer("k1", "m1", "1.254", "1.3"),
}

// TestFilesImportedBy020 goes on with a cluster into which 0.2.0 has imported the first files. That
// release made other ids of rows than the later ones. The cluster's test clock is between the first
// and the later files without a time.
func TestFilesImportedBy020(t *testing.T) {
	parallel(t)
	s := v020.startStored(t, "imported.tar.xz", hasTestClock)
	s.raise()
	for _, file := range importedFiles() {
		t.Run(file.name, func(t *testing.T) {
			i := importer{t: t, importedFile: file, dir: filepath.Join(s.dir, "files", file.name), endpoints: s.endpoints}
			if change := rewritten[file.name]; change != nil {
				out, err := i.run(newPrograms(), "rewritten", change.Replace(file.first))
				if !strings.Contains(fmt.Sprint(out, err), "possible duplicates") {
					t.Errorf("the rewritten file: %s, %v", out, err)
				}
			}
			i.checkLaterImports(s.client)
		})
	}
}

// TestFilesImportedByThePreviousRelease does the same after that release's own imports.
func TestFilesImportedByThePreviousRelease(t *testing.T) {
	parallel(t)
	old := previousPrograms(t)
	cluster := testcluster.Start(t, testcluster.Options{
		Members: 1, Program: newPrograms().ballastd(), Clock: time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC),
	})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	_, err = c.CreateLedger(t.Context(), "eur", "EUR", 2)
	must(t, err)
	for _, file := range importedFiles() {
		t.Run(file.name, func(t *testing.T) {
			i := importer{t: t, importedFile: file, dir: t.TempDir(), endpoints: cluster.Endpoints()[0]}
			if i.load(old, "first", file.first) == 0 {
				t.Fatal("the release imported nothing")
			}
			i.checkLaterImports(c)
		})
	}
}

// importer imports the exports of one source. dir has the state file of the first import.
type importer struct {
	importedFile
	t              *testing.T
	dir, endpoints string
}

func (i importer) run(p programs, name, content string) (string, error) {
	i.t.Helper()
	must(i.t, os.WriteFile(filepath.Join(i.dir, name), []byte(strings.ReplaceAll(content, "ACCT", i.name)), 0o600))
	line := "import " + name + " --ledger eur --create-accounts --floor -100 --major-units -o json " +
		strings.ReplaceAll(i.flags, "ACCT", i.name)
	return try(i.t.Context(), i.dir, []string{"BALLAST_ENDPOINTS=" + i.endpoints}, p.ballast(), strings.Fields(line)...)
}

func (i importer) load(p programs, name, content string) (applied int) {
	i.t.Helper()
	out, err := i.run(p, name, content)
	must(i.t, err)
	var report struct{ Applied int }
	must(i.t, json.Unmarshal([]byte(out), &report))
	return report.Applied
}

// checkLaterImports imports the first file again with this tree and the same flags, and then the
// later file. Rows are recognised with and without the state file, and new rows take effect once.
func (i importer) checkLaterImports(c *client.Client) {
	i.t.Helper()
	for _, step := range []struct {
		name, content string
		applied       int
	}{{"first", i.first, 0}, {"copy", i.first, 0}, {"later", i.later, 1}, {"later-copy", i.later, 0}} {
		if got := i.load(newPrograms(), step.name, step.content); got != step.applied {
			i.t.Errorf("the import of %s applied %d rows, want %d", step.name, got, step.applied)
		}
	}
	if account, err := c.Account(i.t.Context(), i.name); err != nil || account.GetPosted() != i.want {
		i.t.Errorf("the balance is %d, want %d (%v)", account.GetPosted(), i.want, err)
	}
}
