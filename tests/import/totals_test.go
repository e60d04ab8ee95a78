package importtest

import (
	"strings"
	"testing"
)

func TestRowsWithATotalsWordAreNotDropped(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.load(0, s.file(`id,account,kind,date,memo,amount
t1,ann,credit,2026-10-03,Sale,120.40
t2,ann,credit,2026-10-11,Sale,30.10
t3,ann,debit,2026-10-20,Fee,7.50
t4,ann,debit,2026-11-02,Total balance,143.00
`), "--create-accounts --time date")
	s.holds("ann 0")

	const flags = "--create-accounts --opening-balances --id account --amount balance --signed"
	list := s.file("account,name,balance\nc1,Alder Ltd,49.00\nc2,Birch Ltd,49.00\nc3,Total Fitness,98.00\nc4,Golden Dim Sum,49.00\n" +
		"c5,Cedar Ltd,12.00\n,Total,257.00\n")
	s.load(2, list, flags, "nothing was sent", `line 4, which says "Total Fitness"`, "--movement-line 4")
	s.says(t, 5, reconciling+list+" --listed", "5 differ", `line 4, which says "Total Fitness"`)
	s.load(0, list, flags+" --movement-line 4", "1 row with a total, not imported: line 7")
	s.holds("c3 9800", "c4 4900")
	s.says(t, 0, reconciling+list+" --listed", "5 accounts of usd", "all agree", "line 7")
}

func TestListWithAnOptionalColumnAndARoundedTotal(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	list := s.file("customer,last_login,balance\nc1,2026-11-02,5.00\nc2,2026-12-20,5.00\nc3,,10.00\n" +
		"c4,2026-10-08,23.10\nc5,,7.15\nTotal,,50.27\n")
	s.load(0, list, byCustomer, "not imported: line 7", "a difference of 0.02")
	s.holds("c3 1000")
	said := s.says(t, 0, reconciling+"--account customer "+list, "5 accounts of usd", "all agree", "a difference of 0.02")
	if strings.Contains(said, "line 4") {
		t.Errorf("a customer is doubted: %s", said)
	}
}

func TestExistingAccountWithAFirmsNameIsNotDoubted(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.must("account", "create", "Total Fitness", "--ledger", "usd")
	list := s.file("customer,balance\nAlder,49.00\nTotal Fitness,49.00\nElm,3.00\n")
	s.load(0, list, byCustomer)
	if said := s.says(t, 0, reconciling+"--account customer "+list, "all agree"); strings.Contains(said, "warning") {
		t.Errorf("a customer is doubted: %s", said)
	}
}

func TestLeftOutTotalsDoNotStopABill(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.load(0, s.file("id,account,kind,amount\n1,1001,credit,100.00\n2,1002,credit,100.00\n"), "--create-accounts")
	s.load(0, s.file(`Account,RecordType,Description,Cost
,PayerLineItem,Compute,42.50
1001,LinkedLineItem,Compute,30.00
1002,LinkedLineItem,Compute,12.50
1001,AccountTotal,Total for account 1001,30.00
1002,AccountTotal,Total for account 1002,12.50
,StatementTotal,Total amount for the period,42.50
`), "--account Account --amount Cost --kind-is debit --total --leave-out RecordType=PayerLineItem,AccountTotal,StatementTotal")
	s.holds("1001 7000", "1002 8750")
}

func TestReconcileComparesWhatMayBeABalance(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	list := s.file("customer,balance\nann,1.00\nbob,2.00\nTotal,3.00\n")
	s.load(0, list, byCustomer+"--movement-line 4")
	comparing := reconciling + "--account customer --listed "
	s.says(t, 0, comparing+list, "3 accounts of usd", "give --total-line 4")
	s.says(t, 0, comparing+list+" --total-line 4", "2 accounts of usd")
	s.says(t, 5, comparing+s.file(`+----------+---------+
| customer | balance |
+----------+---------+
| ann      |    1.00 |
| bob      |    2.50 |
+----------+---------+
2 rows in set (0.00 sec)
`), "bob differs 2.00 2.50", "2 accounts of usd")
}
