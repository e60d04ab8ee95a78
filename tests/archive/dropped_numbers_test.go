package archive_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has callers that have kept sequence numbers of the dropped history.

// TestAKeptNumberMovesNoMoney, neither of an entry that came back nor of a later one.
func TestAKeptNumberMovesNoMoney(t *testing.T) {
	b, target := alone(t), t.TempDir()
	shared := b.credit(accounts)
	b.submit(client.NewDebit(account(7), 1, client.WithID("job-1")), client.NewDebit(account(7), 1, client.WithID("job-2")))
	kept := b.submit(credits(accounts)...)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.dropped(0, "apply", target, "--leave-out", "id=job-*")
	last := b.credit(accounts)
	b.dropped(0, "apply", target, "--leave-out", "id=job-*")
	if next := b.credit(1); next != last+1 {
		t.Errorf("a second run has written %d entries", next-last-1)
	}
	for _, old := range kept {
		results, err := b.client.Submit(b.ctx, client.NewReverse(old.GetSequence(), 1),
			client.NewChargeback(client.Dispute{Sequence: old.GetSequence(), Amount: 1}))
		must(t, err)
		if results[0].GetCode() != ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE ||
			results[1].GetCode() != ballastv1.ResultCode_RESULT_CODE_NOT_A_PAYMENT {
			t.Errorf("the old number %d gives %v", old.GetSequence(), results)
		}
	}
}

// TestMisdirectedEntriesAreNamed with their repair, if callers came back before apply.
func TestMisdirectedEntriesAreNamed(t *testing.T) {
	b, target, id := alone(t), t.TempDir(), client.WithID
	shared := b.credit(accounts)
	ofAccount := func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{
			client.NewDebit(account(i), 30), client.NewDebit(account(i), 30), client.NewCredit(account(i), 30), client.NewCredit(account(i), 30),
			client.NewTransfer(account(i), account(i+2), 30), client.NewDebit(account(i), 30),
		}
	}
	b.submit(ofAccount(0)...)
	repeated := client.NewReverse(shared+1, 1, id("repeated"))
	b.submit(repeated)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.submit(ofAccount(1)...) // they take the same numbers
	right := b.submit(client.NewReverse(shared+6, 20, id("right")), client.NewReverse(shared, 1))[0].GetSequence()
	b.submit(repeated, client.NewReverse(shared+2, 2, id("refund")), client.NewReverse(shared+3, 4, id("take-back")),
		client.NewChargeback(client.Dispute{Sequence: shared + 4, Amount: 8}, id("dispute")), client.NewReverse(shared+5, 16, id("return")))

	wrong := map[string]string{"repeated": "check", "refund": "check", "take-back": "check", "dispute": "check", "return": "check"}
	rows, _ := b.dropped(0, "list", target)
	wantRows(t, rows, wrong, false)
	wantRows(t, rows, map[string]string{"right": "check"}, false)
	apply := []string{"apply", target, "--all", "--checked", fmt.Sprint(right)}
	rows, _ = b.dropped(1, apply...)
	wantRows(t, rows, wrong, true)
	amounts := map[string]string{"refund": "0.02", "take-back": "0.04", "dispute": "0.08", "return": "0.16"}
	for _, row := range rows {
		for _, line := range regexp.MustCompile(`ballast [^;]*`).FindAllString(row.Note, -1) {
			b.run(0, append(strings.Fields(strings.Replace(line, "AMOUNT", amounts[row.OperationID], 1)), "--timeout", "2m"))
		}
	}
	b.dropped(0, apply...)
	b.wantBalances(map[string]int64{
		account(0): 100 - 60 + 1 + 2 - 4 - 8 + 16, account(1): 101 - 60 + 20, account(2): 102 + 30 - 16, account(3): 103 + 30,
	}, &processor{})
}
