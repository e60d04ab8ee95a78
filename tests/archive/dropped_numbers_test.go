package archive_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has callers that have kept sequence numbers of the dropped history.

// TestAKeptNumberMovesNoMoney, neither of an entry that came back nor of a later one.
func TestAKeptNumberMovesNoMoney(t *testing.T) {
	b, target := alone(t), t.TempDir()
	shared := b.credit(accounts)
	b.submit(client.NewDebit(account(7), 1, client.ID("job-1")), client.NewDebit(account(7), 1, client.ID("job-2")))
	kept := b.submit(credits(accounts)...)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.dropped(0, "apply", target, "--leave-out", "id=job-*")
	last := b.credit(accounts)
	if last != shared+2*accounts {
		t.Errorf("apply has written %d entries for %d operations", last-shared-accounts, accounts)
	}
	b.dropped(0, "apply", target, "--leave-out", "id=job-*")
	if next := b.credit(1); next != last+1 {
		t.Errorf("a second run has written %d entries", next-last-1)
	}
	for _, old := range kept {
		b.wantInDoubt(client.NewReversePart(old.GetSequence(), 1),
			client.NewChargeback(client.Dispute{Sequence: old.GetSequence()}, client.WithDisputed(1)))
	}
}

// TestMisdirectedEntriesAreNamed with their repair, if an operator gave too low a number.
func TestMisdirectedEntriesAreNamed(t *testing.T) {
	b, target, id := alone(t), t.TempDir(), client.ID
	shared := b.credit(accounts)
	ofAccount := func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{
			client.NewDebit(account(i), 30), client.NewDebit(account(i), 30), client.NewCredit(account(i), 30), client.NewCredit(account(i), 30),
			client.NewTransfer(account(i), account(i+2), 30), client.NewDebit(account(i), 30),
		}
	}
	b.submit(ofAccount(0)...)
	repeated := client.NewReversePart(shared+1, 1, id("repeated"))
	b.submit(repeated)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.run(0, droppedLine("numbers", fmt.Sprint(shared)))
	b.submit(ofAccount(1)...) // they take the same numbers
	right := b.submit(client.NewReversePart(shared+6, 20, id("right")), client.NewReversePart(shared, 1))[0].GetSequence()
	b.submit(repeated, client.NewReversePart(shared+2, 2, id("refund")), client.NewReversePart(shared+3, 4, id("take-back")),
		client.NewChargeback(client.Dispute{Sequence: shared + 4}, client.WithDisputed(8), id("dispute")),
		client.NewReversePart(shared+5, 16, id("return")))

	wrong := map[string]string{"repeated": "check", "refund": "check", "take-back": "check", "dispute": "check", "return": "check"}
	rows, _ := b.dropped(0, "list", target)
	wantRows(t, rows, wrong, false)
	wantRows(t, rows, map[string]string{"right": "check"}, false)
	apply := []string{"apply", target, "--all", "--checked", fmt.Sprint(right)}
	rows, _ = b.dropped(1, apply...)
	wantRows(t, rows, wrong, true)
	b.wantInDoubt(client.NewReversePart(shared+2, 1, client.WithInParts()))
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

// wantInDoubt checks that each operation is refused as if its entry did not exist.
func (b *bank) wantInDoubt(ops ...*ballastv1.Operation) {
	b.t.Helper()
	results, err := b.client.Submit(b.ctx, ops...)
	must(b.t, err)
	for i, result := range results {
		if result.GetCode() != ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY {
			b.t.Errorf("%v gives %v", ops[i], result)
		}
	}
}

// losses has the ways to lose the end of a history. Each saves the present, and returns the
// function that goes back to it.
var losses = map[string]func(*bank) (goBack func()){
	"archive": func(b *bank) func() {
		target := b.t.TempDir()
		b.run(0, archiveLine("run", target))
		return func() { b.restoreAgain(target) }
	},
	"backup": func(b *bank) func() {
		file := filepath.Join(b.t.TempDir(), "backup")
		b.run(0, []string{"ballast", "--timeout", "2m", "backup", file})
		return func() { b.restoreAgain(file) }
	},
	"recover": func(b *bank) func() {
		m := b.cluster.Member(1)
		must(b.t, m.Stop(b.ctx))
		must(b.t, exec.CommandContext(b.ctx, "cp", "-a", m.DataDir(), m.DataDir()+".behind").Run())
		b.start(m)
		return func() {
			b.kill(m)
			must(b.t, os.RemoveAll(m.DataDir()))
			must(b.t, os.Rename(m.DataDir()+".behind", m.DataDir()))
			b.paste(b.advice(m, nil)[0])
			b.start(m)
		}
	},
}

// TestANumberBeyondTheOldHistoryMovesNoMoney: no record has two customers' entries, and their
// callers send them again in the other order.
func TestANumberBeyondTheOldHistoryMovesNoMoney(t *testing.T) {
	t.Parallel()
	for name, lose := range losses {
		t.Run(name, func(t *testing.T) {
			b := openBank(t, testcluster.Options{Members: 1})
			send := func(i int) (debit, credit uint64) {
				results := b.submit(client.NewDebit(account(i), 5, client.ID(fmt.Sprint("order-", i))),
					client.NewCredit(account(i), 7, client.ID(fmt.Sprint("invoice-", i))))
				return results[0].GetSequence(), results[1].GetSequence()
			}
			shared := b.credit(accounts)
			goBack := lose(b)
			debit, credit := send(0)
			_, highest := send(1)
			goBack()
			send(1)
			again, paidAgain := send(0)
			wantRefusals := func() {
				t.Helper()
				b.wantInDoubt(client.NewReverseAll(debit), client.NewReverseAll(credit), client.NewReverseAll(highest),
					client.NewReverseAll(debit, client.WithMadeBy("order-0")), client.NewChargeback(client.Dispute{Sequence: credit}))
			}
			m := b.cluster.Member(1)
			b.awaitPage(m, "/metrics", "\nballast_lost_number_refused 0\n")
			wantRefusals()
			b.awaitPage(m, "/metrics", "\nballast_lost_number_refused 1\n")
			b.awaitState(m, "add made_by")
			b.submit(client.NewReverseAll(shared), client.NewChargeback(client.Dispute{Sequence: paidAgain}, client.WithMadeBy("invoice-0")))
			b.run(0, []string{"ballast", "--timeout", "2m", "reverse", fmt.Sprint(again), "--ledger", "usd", "--made-by", "order-0"})

			b.awaitPage(m, "/metrics", "\nballast_lost_numbers_unknown 1\n")
			b.run(1, droppedLine("numbers", fmt.Sprint(shared-1)), "want at least")
			b.run(0, droppedLine("numbers", fmt.Sprint(highest)))
			b.awaitPage(m, "/metrics", "\nballast_lost_numbers_unknown 0\n")
			b.snapshot()
			b.kill(m)
			b.start(m)
			wantRefusals()
			b.submit(client.NewReverseAll(b.credit(1)))
			b.wantBalances(map[string]int64{account(0): 100, account(1): 101 - 5 + 7}, &processor{})
		})
	}
}

// TestARepeatedReversalHitsNoOtherEntry, if its caller comes back before apply.
func TestARepeatedReversalHitsNoOtherEntry(t *testing.T) {
	b, target := alone(t), t.TempDir()
	shared := b.credit(accounts)
	b.submit(client.NewDebit(account(0), 30))
	b.submit(client.NewReverseAll(shared+1, client.ID("refund")))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.submit(client.NewDebit(account(1), 30, client.ID("new")))
	b.wantInDoubt(client.NewReverseAll(shared+1, client.ID("refund")))
	b.submit(client.NewReversePart(shared+1, 1, client.WithMadeBy("new")))
	rows, _ := b.dropped(1, "apply", target, "--all")
	if len(rows) != 1 || !strings.Contains(rows[0].Note, fmt.Sprint("that entry is now ", shared+3)) {
		t.Errorf("the operator is left with %+v", rows)
	}
	b.wantBalances(map[string]int64{account(0): 100 - 30, account(1): 101 - 30 + 1}, &processor{})
}

// TestLostNumbersAreNotForgotten if their command is repeated with a lower number.
func TestLostNumbersAreNotForgotten(t *testing.T) {
	b := alone(t)
	shared := b.credit(accounts)
	losses["backup"](b)()
	early := b.credit(1)
	must(t, b.client.Operator().SetLostNumbers(b.ctx, &ballastv1.SetLostNumbersRequest{Highest: shared + 20}))
	b.run(1, droppedLine("numbers", fmt.Sprint(shared)), fmt.Sprint("add --after ", shared))
	b.wantInDoubt(client.NewReverseAll(early, client.ID("refund")))
	m := b.cluster.Member(1)
	b.awaitPage(m, "/metrics", "\nballast_lost_numbers_unknown 1\n")

	b.run(0, droppedLine("numbers", fmt.Sprint(shared), "--after", fmt.Sprint(shared)))
	b.awaitPage(m, "/metrics", "\nballast_lost_numbers_unknown 0\n")
	b.submit(client.NewReverseAll(early, client.ID("refund"), client.WithRetryRefused()))
}
