package importer

import (
	"strings"
	"testing"
)

const (
	paypalHeader = "\uFEFF" + `"Datum","Uhrzeit","Zeitzone","Name","Typ","Status","Währung","Brutto","Gebühr","Netto",` +
		`"Absender E-Mail-Adresse","Empfänger E-Mail-Adresse","Transaktionscode","Adress-Status","Guthaben","Auswirkung auf Guthaben"` + "\n"
	camtHeader = "Auftragskonto;Buchungstag;Valutadatum;Buchungstext;Verwendungszweck;Glaeubiger ID;Mandatsreferenz;" +
		"Kundenreferenz (End-to-End);Sammlerreferenz;Lastschrift Ursprungsbetrag;Auslagenersatz Ruecklastschrift;" +
		"Beguenstigter/Zahlungspflichtiger;Kontonummer/IBAN;BIC (SWIFT-Code);Betrag;Waehrung;Info\r\n"
	ingTitles = "Umsatzanzeige;Datei erstellt am: 09.12.2026 15:23\n\nIBAN;DE00\nSaldo;16.331,90;EUR\n\nSortierung;Datum absteigend\n\n"
)

// The headers and kinds of rows are those of real exports. The values are made up.
func TestBuiltInMappings(t *testing.T) {
	tested := map[string]bool{}
	for name, c := range map[string]struct {
		content, asset string
		want           string // balances, or what the error says
	}{
		"stripe: refund, dispute, fee and payout": {
			"balance_transaction_id,created_utc,available_on_utc,currency,gross,fee,net,reporting_category,source_id,description,customer_id\n" +
				"txn_1,2026-11-02 10:00:00,2026-11-09 00:00:00,eur,119.00,1.92,117.08,charge,ch_1,Invoice 2,cus_a\n" +
				"txn_2,2026-11-03 08:12:44,2026-11-10 00:00:00,eur,-20.00,0.00,-20.00,refund,re_1,Refund 2,cus_a\n" +
				"txn_3,2026-11-04 08:00:00,2026-11-04 08:00:00,eur,-99.00,20.00,-119.00,dispute,dp_1,Chargeback,cus_a\n" +
				"txn_4,2026-11-05 08:00:00,2026-11-05 08:00:00,eur,99.00,0.00,99.00,dispute_reversal,dp_1,Won,cus_a\n" +
				"txn_5,2026-11-05 09:00:00,2026-11-05 09:00:00,eur,-0.60,0.11,-0.71,fee,,Billing - Usage Fee,\n" +
				"txn_6,2026-11-06 00:00:00,2026-11-06 00:00:00,eur,-76.37,0.00,-76.37,payout,po_1,STRIPE PAYOUT,\n",
			"EUR", "cus_a 9900",
		},
		"stripe: default columns and the customer": {
			"balance_transaction_id,created,available_on,currency,gross,fee,net,reporting_category,description,customer_id\n" +
				"txn_1,2026-11-02 10:00:00,2026-11-09 00:00:00,eur,119.00,1.92,117.08,charge,Invoice 2,cus_a\n",
			"EUR", "cus_a 11900",
		},
		"stripe: default columns": {
			"balance_transaction_id,created,available_on,currency,gross,fee,net,reporting_category,description\n",
			"EUR", "Select customer_id when you download the report",
		},
		"stripe: a guest's charge": {
			"balance_transaction_id,created,currency,gross,reporting_category,customer_id\ntxn_1,2026-11-02,eur,5.00,charge,\n",
			"EUR", "line 2: it has no account",
		},
		"paypal-de: refund, hold and withdrawal": {
			paypalHeader +
				`18.06.2026,07:47:30,CEST,Kim,Zahlung,Abgeschlossen,EUR,"1.100,00","-27,74","1.072,26",kim@a,shop@a,T1,,0,Haben` + "\n" +
				`19.06.2026,08:00:00,CEST,Kim,Rückzahlung,Abgeschlossen,EUR,"-20,00","0,00","-20,00",shop@a,kim@a,T2,,0,Soll` + "\n" +
				`20.06.2026,08:00:00,CEST,Kim,Autorisierung,Ausstehend,EUR,"9,00","0,00","9,00",kim@a,shop@a,T3,,0,Memo` + "\n" +
				`21.06.2026,09:00:00,CEST,,Einbehaltung für offene Autorisierung,Ausstehend,EUR,-7,0,-7,shop@a,,T4,,0,Soll` + "\n" +
				`21.06.2026,09:05:00,CEST,,Rückbuchung allgemeiner Einbehaltung,Abgeschlossen,EUR,7,0,7,,shop@a,T5,,0,Haben` + "\n" +
				`22.06.2026,10:00:00,CEST,,Allgemeine Abbuchung,Abgeschlossen,EUR,"-500,00","0,00","-500,00",shop@a,,T6,,0,Soll` + "\n",
			"EUR", "kim@a 108000",
		},
		"paypal-de: a refund without the recipient": {
			"Datum,Uhrzeit,Währung,Brutto,Absender E-Mail-Adresse,Transaktionscode,Auswirkung auf Guthaben\n" +
				"18.06.2026,07:47:30,EUR,-3,shop@a,T1,Soll\n",
			"EUR", `in column "Empfänger E-Mail-Adresse", which the file does not have`,
		},
		"ing-de: without balances": {
			ingTitles + "Buchung;Wertstellungsdatum;Auftraggeber/Empf\xE4nger;Buchungstext;Verwendungszweck;Betrag;W\xE4hrung\n" +
				"09.12.2026;09.12.2026;M\xFCller KG;Lastschrift;Nr 17;-13,98;EUR\n" +
				"08.12.2026;08.12.2026;M\xFCller KG;Gutschrift;Nr 16;1.000,00;EUR\n",
			"EUR", "Müller KG 98602",
		},
		"ing-de: with balances, a fee and a direct debit that was collected": {
			ingTitles + "Buchung;Valuta;Auftraggeber/Empfänger;Buchungstext;Verwendungszweck;Saldo;Währung;Betrag;Währung\n" +
				"10.12.2026;10.12.2026;;Entgelt;Karte;1.012,49;EUR;-1,49;EUR\n" +
				"09.12.2026;09.12.2026;Kim;Lastschrift;Nr 17;1.013,98;EUR;13,98;EUR\n",
			"EUR", "Kim 1398",
		},
		"ing-de: the amount's currency counts": {
			"Buchung;Auftraggeber/Empfänger;Verwendungszweck;Saldo;Währung;Betrag;Währung\n09.12.2026;Kim;Nr 17;13,98;EUR;13,98;USD\n",
			"EUR", `the row's currency is "USD"`,
		},
		"sparkasse: MT940": {
			"Auftragskonto;Buchungstag;Valutadatum;Buchungstext;Verwendungszweck;Beguenstigter/Zahlungspflichtiger;Kontonummer;BLZ;" +
				"Betrag;Waehrung;Info\r\n" +
				"DE01;05.12.26;05.12.26;FOLGELASTSCHRIFT;SVWZ+Bestellung 1;Shop;DE02;XXXXDEXX;-1143,41;EUR;Umsatz gebucht\r\n" +
				"DE01;03.12.26;03.12.26;GUTSCHR. UEBERWEISUNG;SVWZ+Rechnung 2;Kim;DE03;XXXXDEXX;67,50;EUR;Umsatz gebucht\r\n",
			"EUR", "DE02 -114341, DE03 6750",
		},
		"sparkasse: CAMT with a pending row, a fee and a returned direct debit": {
			camtHeader +
				"DE01;07.12.26;08.12.26;GUTSCHR. UEBERWEISUNG;Nr 7;;;;;;;Kim;DE03;XXXXDEXX;5,00;EUR;Umsatz vorgemerkt\r\n" +
				"DE01;06.12.26;06.12.26;ENTGELTABSCHLUSS;Entgeltabrechnung;;;;;;;;;;-4,90;EUR;Umsatz gebucht\r\n" +
				"DE01;05.12.26;05.12.26;LS RUECKBELASTUNG;Nr 5;;;;;20,00;3,00;Kim;DE03;XXXXDEXX;-23,00;EUR;Umsatz gebucht\r\n" +
				"DE01;03.12.26;03.12.26;GUTSCHR. UEBERWEISUNG;Nr 6;;;;;;;Kim;DE03;XXXXDEXX;45,50;EUR;Umsatz gebucht\r\n",
			"EUR", "DE03 2250",
		},
		"swedbank-se: a fee and a payment": {
			"* Transaktioner Period 2026-11-01 \x96 2026-11-30 Skapad 2026-12-01 10:00 CET\r\n" +
				"Radnummer,Clearingnummer,Kontonummer,Produkt,Valuta,Bokf\xF6ringsdag,Transaktionsdag,Valutadag,Referens,Beskrivning,Belopp," +
				"Bokf\xF6rt saldo\r\n" +
				"1,8327-9,222,Privatkonto,SEK,2026-11-30,2026-11-30,2026-11-30,PRIS,Pris,-39.00,2554.18\r\n" +
				"2,8327-9,222,Privatkonto,SEK,2026-11-30,2026-11-28,2026-11-30,Swish,Swish,1300.00,2593.18\r\n",
			"SEK", "222 126100",
		},
		"aws-usage: tax, a credit and fractions": {
			"identity/LineItemId,lineItem/UsageAccountId,lineItem/LineItemType,lineItem/UsageStartDate,lineItem/CurrencyCode," +
				"lineItem/UnblendedCost\n" +
				"a1,000000000001,Usage,2026-11-01T00:00:00Z,USD,1.1640000000\na2,000000000001,Usage,2026-11-01T01:00:00Z,USD,0.0030017800\n" +
				"a3,000000000001,Tax,2026-11-01T00:00:00Z,USD,0.22\na4,000000000001,Credit,2026-11-01T00:00:00Z,USD,-0.50\n" +
				"a5,000000000002,Usage,2026-11-01T00:00:00Z,USD,6.0E-7\n",
			"USD", "000000000001 -89, 000000000002 0",
		},
		"aws-usage: version 2.0": {
			"identity_line_item_id,line_item_currency_code,line_item_line_item_type,line_item_unblended_cost,line_item_usage_account_id\n" +
				"a1,USD,Usage,2.5,7\na2,USD,Refund,-1.0,7\n",
			"USD", "7 -150",
		},
	} {
		t.Run(name, func(t *testing.T) {
			builtIn, _, _ := strings.Cut(name, ":")
			tested[builtIn] = true
			got, report, err := balances(t, c.content, c.asset, 2, func(o *Options) { o.Mapping = mustLoad(t, builtIn) })
			checkOutcome(t, got, err, c.want)
			if err == nil && !report.Clean() {
				t.Errorf("%+v", report)
			}
		})
	}
	for _, name := range BuiltIn() {
		if !tested[name] {
			t.Errorf("mapping %s has no test", name)
		}
	}
}

func mustLoad(t *testing.T, name string) Mapping {
	t.Helper()
	mapping, err := LoadMapping(name)
	if err != nil {
		t.Fatal(err)
	}
	return mapping
}

// checkOutcome compares balances with want. After an error, nothing may have been sent, and the
// error must contain want.
func checkOutcome(t *testing.T, balances string, err error, want string) {
	t.Helper()
	if err == nil && balances != want || err != nil && (balances != "" || want == "" || !strings.Contains(err.Error(), want)) {
		t.Errorf("balances %q, error %v\nwant %s", balances, err, want)
	}
}
