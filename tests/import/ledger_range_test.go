package importtest

import "testing"

func TestFullLedgerDoesNotBlameTheCustomer(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	s.load(0, s.file("id,account,kind,amount\n1,ann,credit,92233720368547758.00\n2,bob,credit,0\n"), "--create-accounts")
	s.says(t, 1, "credit bob 1.00 --timeout 2m", "the ledger's total of credits", "a smaller scale")
}
