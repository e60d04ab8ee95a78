package archive_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// droppedRow is a row of ballast dropped in JSON.
type droppedRow struct {
	Account, Kind, Mark, Status, Note, Change string
	OperationID                               string `json:"operation_id"`
	NewSequence                               uint64 `json:"new_sequence"`
}

func droppedLine(args ...string) []string {
	return append([]string{"ballast", "--timeout", "2m", "dropped"}, args...)
}

// dropped runs ballast dropped, and returns its rows and what it said besides.
func (b *bank) dropped(code int, args ...string) (rows []droppedRow, said string) {
	b.t.Helper()
	cmd := b.command(b.ctx, append(droppedLine(args...), "-o", "json")...)
	var notes strings.Builder
	cmd.Stderr = &notes
	out, _ := cmd.Output()
	if err := json.Unmarshal(out, &rows); err != nil || cmd.ProcessState.ExitCode() != code {
		b.t.Fatalf("%q: exit code %d, want %d: %v\n%s\n%s", args, cmd.ProcessState.ExitCode(), code, err, out, &notes)
	}
	return rows, strings.Join(strings.Fields(notes.String()), " ")
}

// wantRows checks the status of each operation that is named, and that rows has no others with
// exact.
func wantRows(t *testing.T, rows []droppedRow, want map[string]string, exact bool) {
	t.Helper()
	got := map[string]string{}
	for _, row := range rows {
		if _, named := want[row.OperationID]; (named || exact) && got[row.OperationID] == "" {
			got[row.OperationID] = row.Status
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the statuses are %v, want %v\n%+v", got, want, rows)
	}
}

// standing describes all accounts.
func (b *bank) standing() string {
	var text strings.Builder
	for a, err := range b.client.ListAccounts(b.ctx, client.Filter{}) {
		must(b.t, err)
		if !strings.HasPrefix(a.GetId(), "@") {
			fmt.Fprintln(&text, a.GetId(), a.GetPosted(), a.GetHeld(), a.GetFrozen(), a.GetClosed())
		}
	}
	return text.String()
}

// everyKind writes a mistake and its reversal, and then good entries that refer to each other.
func (b *bank) everyKind() {
	id, hour := client.ID, client.HoldTerms{Timeout: time.Hour}
	mistake := b.submit(client.Group(client.NewDebit(account(0), 50, id("job-1")), client.NewDebit(account(1), 50, id("beside-job")))...)
	b.submit(client.NewReverseAll(mistake[0].GetSequence(), id("undo-job")), client.NewReverseAll(mistake[1].GetSequence(), id("undo-beside")))
	debit := b.submit(client.NewDebit(account(2), 30, id("debit"), client.WithReference("=order")))[0]
	b.submit(
		client.NewReversePart(debit.GetSequence(), 10, id("refund")),
		client.NewCreateLedger("eur", "EUR", 2), client.NewCreateAccount("new", "eur", client.Limits{}), client.NewCredit("new", 7),
		client.NewCreateAccount("gone", "usd", client.Limits{}), client.NewCloseAccount("gone"),
		client.NewHold(account(3), 20, hour, id("hold")), client.NewCapture("hold", 15),
		client.NewHold(account(3), 20, hour, id("voided")), client.NewVoidHold("voided"), client.NewHold(account(3), 5, hour),
		client.NewTransferUpTo(account(4), account(5), 1000, id("up-to")),
		client.NewCreateGrant(account(6), 40, client.GrantTerms{}, id("grant")), client.NewDebit(account(6), 10),
		client.NewRevokeGrant("grant", id("revoke")),
		client.NewSetVelocity(account(6), []client.Cap{{Window: time.Hour, Limit: 5}}, id("caps")),
		client.NewSetFrozen(account(7), client.FullyFrozen, id("freeze")),
	)
	b.payments()
	// This hold ends by itself, and its money is spent.
	b.submit(client.NewHold(account(1), 101, client.HoldTerms{Timeout: 50 * time.Millisecond}))
	b.until("the hold has expired", func(ctx context.Context) error {
		_, err := b.client.Debit(ctx, account(1), 100, id("after-expiry"), client.WithRetryRefused())
		return err
	})
}

// payments writes prices, payouts and chargebacks, by number and by id.
func (b *bank) payments() {
	id := client.ID
	paid := b.submit(
		client.NewCreateAccount("buyer", "usd", client.Limits{}), client.NewCredit("buyer", 80), client.NewCredit("buyer", 30, id("payment")),
		client.NewCreateGrant("buyer", 100, client.GrantTerms{}, id("pack"), client.WithPrice(800, "JPY")),
		client.NewCreateGrant("buyer", 50, client.GrantTerms{}, client.WithPrice(40, "")),
		client.NewDebit("buyer", 30), client.NewRevokePart("pack", 10, id("revoke-part")), client.NewPayout("buyer", 15),
	)
	disputed := b.submit(
		client.NewChargeback(client.Dispute{Sequence: paid[1].GetSequence()}, client.WithDisputed(20), id("dispute-1")),
		client.NewChargeback(client.Dispute{Payment: "payment"}, client.WithDisputed(5), id("dispute-2")),
		client.NewChargeback(client.Dispute{Payment: "pack", Currency: "JPY"}, client.WithDisputed(160), id("dispute-3")),
		client.NewChargeback(client.Dispute{Sequence: paid[4].GetSequence()}, id("dispute-4")),
	)
	b.submit(client.NewReverseAll(disputed[3].GetSequence()), client.NewReversePart(paid[7].GetSequence(), 5), client.NewPayoutAll("buyer"))
}

// TestDroppedEntriesComeBack from each source. Without the old log, they are rebuilt from the
// journal.
func TestDroppedEntriesComeBack(t *testing.T) {
	for _, from := range []string{"archive", "data directory", "backup"} {
		t.Run(from, func(t *testing.T) {
			b, target := alone(t), t.TempDir()
			m, source := b.cluster.Member(1), target
			for _, name := range []string{"kept", "revoked"} {
				_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: name, Role: "writer", Expires: time.Now().Add(time.Hour)})
				must(t, err)
			}
			shared := b.credit(accounts)
			b.run(0, archiveLine("run", target))
			must(t, b.client.Operator().RevokeToken(b.ctx, "revoked"))
			b.everyKind()
			b.snapshot()
			b.submit(client.NewCredit(account(0), 3, client.ID("last")))
			want := b.books()
			leaveOut, code, open := []string{"--leave-out", "id=job-*"}, 0, map[string]string{}
			switch from {
			case "archive":
				b.run(0, archiveLine("run", target))
			case "data directory":
				source = m.DataDir() + ".old"
				must(t, m.Kill())
				must(t, os.Rename(m.DataDir(), source))
			case "backup":
				source = filepath.Join(t.TempDir(), "backup")
				b.run(0, []string{"ballast", "--timeout", "2m", "backup", source})
				code = 1
				open["caps"] = "not_rebuilt"
			}
			b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
			b.submit(client.NewSetLowBalance(account(0), 1)) // it takes the number of a dropped entry

			b.run(2, droppedLine("apply", source), "--leave-out", "--all")
			b.run(1, droppedLine("apply", source, "--leave-out", "id=jbo-*"), "selects none")
			rows, said := b.dropped(0, append([]string{"list", source}, leaveOut...)...)
			wantRows(t, rows, map[string]string{"job-1": "left_out", "beside-job": "left_out", "undo-job": "left_out", "refund": "missing"}, false)
			marks := map[string]string{}
			for _, row := range rows {
				if row.Mark != "" {
					marks[row.OperationID] = row.Mark
				}
			}
			const wantMarks = "map[dispute-1:REVOCATION dispute-2:REVOCATION dispute-3:REVOCATION dispute-4:REVOCATION freeze:FREEZE " +
				"revoke:REVOCATION revoke-part:REVOCATION]"
			if fmt.Sprint(marks) != wantMarks || !strings.Contains(said, "7 revocations") || !strings.Contains(said, "had revoked: revoked") {
				t.Errorf("marks %v, and says: %s", marks, said)
			}
			b.run(0, droppedLine("list", source, "-o", "csv"), "'=order")
			b.run(0, droppedLine("list", source, "--sums"), account(2)+" 2 -0.20")

			rows, said = b.dropped(code, append([]string{"apply", source}, leaveOut...)...)
			wantRows(t, rows, open, true)
			if got := b.books(); got != want {
				t.Errorf("the books are\n%swant\n%s", got, want)
			}
			tokens, err := b.client.Operator().Tokens(b.ctx)
			if err != nil || len(tokens) != 1 || strings.Contains(said, "ballast token confirm kept") != (from == "data directory") {
				t.Errorf("the tokens are %v, %v, and it says: %s", tokens, err, said)
			}
			rows, _ = b.dropped(0, append([]string{"list", source}, leaveOut...)...)
			wantRows(t, rows, map[string]string{"job-1": "left_out", "refund": "present", "last": "present"}, false)
		})
	}
}

// TestRefusedEntriesAreListed, and come back once the cause is gone.
func TestRefusedEntriesAreListed(t *testing.T) {
	b, target := alone(t), t.TempDir()
	shared := b.credit(1)
	b.submit(client.NewCredit(account(1), 500, client.ID("job-1")))
	spent := b.submit(client.NewDebit(account(1), 400, client.ID("spent")))[0]
	b.submit(client.NewReversePart(spent.GetSequence(), 100, client.ID("refund")))
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	rows, _ := b.dropped(1, "apply", target, "--leave-out", fmt.Sprint("sequence=", shared+1))
	wantRows(t, rows, map[string]string{"spent": "refused", "refund": "refused"}, true)
	b.submit(client.NewCredit(account(1), 450))
	b.dropped(0, "apply", target, "--leave-out", "id=job-1")
	b.wantBalances(map[string]int64{account(1): 150}, &processor{})
}

// withCards gives the first accounts 100.00 and a policy, and returns these records.
func (b *bank) withCards(policies ...client.TopUpPolicy) map[string]int64 {
	records := map[string]int64{}
	for i, policy := range policies {
		policy.Threshold = 10_00
		policy.BackOff = time.Hour
		policy.KeyLifetime = time.Hour
		b.submit(client.NewCredit(account(i), 100_00), client.NewSetTopUpPolicy(account(i), policy))
		records[account(i)] = 100_00
	}
	return records
}

// spend leaves an account 5.00, so that a top-up opens.
func (b *bank) spend(records map[string]int64, i int, options ...client.OpOption) {
	b.t.Helper()
	a, err := b.client.Account(b.ctx, account(i))
	must(b.t, err)
	b.submit(client.NewDebit(account(i), a.GetPosted()-5_00, options...))
	if records != nil {
		records[account(i)] -= a.GetPosted() - 5_00
	}
}

// TestPaymentsThatOnlyTheProcessorKnows: the disks are lost, and the archive ends before the
// charges.
func TestPaymentsThatOnlyTheProcessorKnows(t *testing.T) {
	b, target := alone(t), t.TempDir()
	p := b.startProcessor()
	fixed := client.TopUpPolicy{Amount: 50_00}
	records := b.withCards(fixed, fixed, client.TopUpPolicy{Target: 80_00}, fixed, fixed)
	b.run(0, archiveLine("run", target))
	shared := b.submit(client.NewSetLowBalance(account(7), 1))[0].GetSequence()
	b.spend(records, 0)
	b.spend(nil, 3, client.ID("job-1"))
	b.run(0, archiveLine("run", target)) // two top-ups are open at its end
	for _, i := range []int{1, 2, 1} {
		b.spend(nil, i) // these debits are lost with the disks
		b.work(p)
	}
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	idOf := func(i int) string {
		return p.payments[slices.IndexFunc(p.payments, func(made payment) bool { return made.account == account(i) })].id
	}

	rows, said := b.dropped(1, "apply", target, "--leave-out", "id=job-1")
	wantRows(t, rows, map[string]string{idOf(3): "check"}, true)
	if !strings.Contains(said, "add --processor") {
		t.Errorf("without the processor it says: %s", said)
	}
	apply := []string{"apply", target, "--leave-out", "id=job-1", "--processor", p.url}
	p.mu.Lock()
	p.pending[idOf(3)] = true
	p.mu.Unlock()
	rows, _ = b.dropped(1, apply...)
	wantRows(t, rows, map[string]string{idOf(2): "check", idOf(3): "check"}, true)
	p.mu.Lock()
	clear(p.pending)
	p.mu.Unlock()
	b.run(0, []string{"ballast", "--timeout", "2m", "credit", account(2), "75.00", "--id", "restored-" + idOf(2)})
	b.dropped(0, apply...)
	b.wantBalances(records, p)

	_, before := p.paid(t)
	for i := range 5 {
		b.spend(records, i)
	}
	b.work(p)
	b.wantBalances(records, p)
	if _, after := p.paid(t); after != before+5 {
		t.Errorf("%d more cards were charged, want 5", after-before)
	}
}

// TestADisputedPaymentChargesNoCardAgain, whether it comes back as a top-up or as a credit.
func TestADisputedPaymentChargesNoCardAgain(t *testing.T) {
	b, target := alone(t), t.TempDir()
	p := b.startProcessor()
	records := b.withCards(client.TopUpPolicy{Amount: 50_00}, client.TopUpPolicy{Amount: 50_00})
	shared := b.submit(client.NewSetLowBalance(account(7), 1))[0].GetSequence()
	b.spend(records, 0)
	b.spend(nil, 1, client.ID("job-1"))
	b.work(p)
	for i := range 2 {
		for e, err := range b.client.Statement(b.ctx, account(i), 0) {
			must(t, err)
			if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED {
				b.submit(client.NewReverseAll(e.GetSequence(), client.ID(fmt.Sprint("dispute-", i))))
				records[account(i)] -= 50_00
			}
		}
	}
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	rows, _ := b.dropped(1, "apply", target, "--leave-out", "id=job-1")
	wantRows(t, rows, map[string]string{"dispute-1": "check"}, true)
	b.dropped(0, "apply", target, "--leave-out", "id=job-1")
	b.wantBalances(records, p)
	b.submit(client.NewDebit(account(0), 1), client.NewDebit(account(1), 95_00))
	must(t, b.noOpenTopUp(b.ctx))
}
