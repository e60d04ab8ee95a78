package console_test

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestDebtIsWrittenOffAndARefundCancelsThat(t *testing.T) {
	s := open(t)
	s.do(client.NewCreateAccount("bob", "usd", client.Limits{}), client.NewCredit("bob", 1000))
	charge := s.do(client.NewCharge("bob", 2500))
	s.signInAs("eve")
	s.read("?q=bob", "Owes 15.00", "Write off debt")
	s.read("books?view=revenue", "Delivered and unpaid")
	const filledIn = "?account=bob&reason=gone&review=yes&amount="
	s.read("write-off"+filledIn+"16", "The customer owes only 15.00 USD")
	s.send("write-off", fieldsOf(s.read("write-off"+filledIn+"15", "no longer owes 15.00 USD"), "reason", "gone"), 200, "was written off")
	s.read("?q=bob", "Write-off", "!Write off debt", "!Goodwill")
	s.read("books", "Written off", "Adds up")

	refund := s.read(fmt.Sprint("refund", filledIn, "25&entry=", charge), "15.00 USD cancels a write-off")
	s.send("refund", fieldsOf(refund, "reason", "gone"), 200, "A refund of 25.00 USD was made to bob", "!made to @usd")
	s.read("?q=bob", "Available 10.00 USD", "Write-off cancelled")
}

func TestAWriteOffSaysThatTheOverdraftStays(t *testing.T) {
	s := open(t)
	s.do(client.NewCreateAccount("bob", "usd", client.Limits{Floor: new(int64(-5000))}), client.NewCharge("bob", 7000))
	s.signInAs("eve")
	const filledIn = "write-off?account=bob&reason=gone&review=yes&amount="
	s.read(filledIn+"20", "!can still spend", "Balance of bob -70.00 → -50.00")
	s.read(filledIn+"70", "can still spend 50.00 USD")
}
