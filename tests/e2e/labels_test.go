package e2e

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/residue"
)

func (b *bank) label(account string, labels map[string]string, remove ...string) {
	b.t.Helper()
	_, err := b.client.SetLabels(b.ctx(), account, labels, remove)
	must(b.t, err)
}

// Values are removed, replaced, refused and only tested, while one member is down. Afterwards no
// file of any member has them, and the labels that were kept are whole.
func TestErasedValuesLeaveAllFiles(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"wal", "boltdb"} {
		t.Run(store, func(t *testing.T) { erasedValuesLeaveAllFiles(t, store) })
	}
}

func erasedValuesLeaveAllFiles(t *testing.T, store string) {
	const (
		removed  = "ann@example.com"
		replaced = "Old Street 1"
		refused  = "bob@example.com"
		tested   = "eve@example.com"
		kept     = "Kept Ltd"
	)
	b := openBank(t, testcluster.Options{Config: map[string]string{"log_level": "debug", "log_store": store}})
	b.label("account-0", map[string]string{"email": removed})
	b.label("account-1", map[string]string{"street": replaced})
	b.label("account-2", map[string]string{"name": kept})
	b.takeSnapshots()
	for _, m := range b.cluster.Members {
		if files := residue.FilesWith(t, m.Dir, removed); !strings.Contains(files, ".pack") || !strings.Contains(files, "raft") {
			t.Fatalf("before the erasure, the search finds the value only in %q", files)
		}
	}
	down := b.followers()[0]
	must(t, down.Kill())
	b.label("account-0", nil, "email")
	b.label("account-1", map[string]string{"street": "New Street 2"})
	b.takeSnapshot() // a patch keeps the old page
	_, unknown := b.client.SetLabels(b.ctx(), "nobody", map[string]string{"email": refused}, nil)
	_, mismatch := b.client.Credit(b.ctx(), "account-3", 1, client.WithIfLabel("email", tested))
	if !errors.Is(unknown, client.ErrUnknownAccount) || !errors.Is(mismatch, client.ErrLabelMismatch) {
		t.Fatalf("%v, and %v", unknown, mismatch)
	}
	b.retainLog(time.Second)
	for _, m := range b.cluster.Members {
		if m != down {
			b.awaitErased(m, removed, replaced, refused, tested)
		}
	}
	must(t, down.Start())
	b.credit(8)
	b.awaitErased(down, removed, replaced, refused, tested)

	must(t, b.cluster.StopAll(b.ctx()))
	for _, m := range b.cluster.Members {
		if files := residue.FilesWith(t, m.Dir, removed, replaced, refused, tested); files != "" || residue.FilesWith(t, m.Dir, kept) == "" {
			t.Errorf("%s has erased values in %q, or lacks the one that was kept", m.Name, files)
		}
	}
	must(t, b.cluster.StartAll())
	b.check()
	b.wantLabels(map[string]string{"account-1": "street=New Street 2", "account-2": "name=" + kept})
}

// wantLabels compares the labels of all accounts, as each member has them.
func (b *bank) wantLabels(want map[string]string) {
	b.t.Helper()
	b.checkEqual()
	for _, m := range b.cluster.Members {
		books, err := b.client.ExportAccounts(b.ctx(), m.ClientAddress, &ballastv1.ExportAccountsRequest{FromLeader: true})
		must(b.t, err)
		got := map[string]string{}
		for a, err := range books.Rows() {
			must(b.t, err)
			for _, key := range slices.Sorted(maps.Keys(a.GetLabels())) {
				got[a.GetId()] = strings.TrimSpace(got[a.GetId()] + " " + key + "=" + a.GetLabels()[key])
			}
		}
		if !maps.Equal(got, want) {
			b.t.Errorf("%s has the labels %v, want %v", m.Name, got, want)
		}
	}
}

// One member is restored from a backup, and two new ones join it.
func TestLabelsAfterARestoreAndOnNewMembers(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, Members: 1})
	long := strings.Repeat("ü", 100)
	b.label("account-0", map[string]string{"plan": "pro", "name": long, "trial": "yes"})
	b.label("account-1", map[string]string{"plan": "free"})
	b.takeSnapshot()
	b.label("account-0", nil, "trial")
	file := filepath.Join(t.TempDir(), "bank.backup")
	b.ballastOut(ballastProgram(t), "backup", file, "--timeout", "1m")
	to := newEmptyCluster(t)
	must(t, to.Member(1).Restore(b.ctx(), file))
	restored := formRestored(t, to)
	restored.wantLabels(map[string]string{"account-0": "name=" + long + " plan=pro", "account-1": "plan=free"})
	if n, err := restored.client.CountAccounts(b.ctx(), client.Filter{Match: onPlan("free")}); n != 1 || err != nil {
		t.Errorf("%d accounts are on the free plan: %v", n, err)
	}
}

func onPlan(plan string) *ballastv1.AccountFilter {
	return &ballastv1.AccountFilter{Labels: map[string]string{"plan": plan}}
}

func TestAChargerKnowsNoLabels(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, TLS: true})
	writer := dial(t, cluster, tlsauth.Writer)
	charger := dial(t, cluster, tlsauth.Charger)
	ctx := t.Context()
	labels := client.WithLabels(map[string]string{"plan": "pro"})
	_, err := writer.Atomic(ctx, client.NewCreateLedger("usd", "USD", 2), client.NewCreateAccount("ann", "usd", client.Limits{}, labels),
		client.NewCreateChildAccount("key", "ann", labels), client.NewCredit("ann", 500))
	must(t, err)
	for c, want := range map[*client.Client]int{writer: 6, charger: 0} {
		ann, err := c.Account(ctx, "ann")
		must(t, err)
		budget, err := c.GetBudget(ctx, "key")
		must(t, err)
		read := append(budget.GetLevels(), ann)
		for a, err := range c.ListAccounts(ctx, client.Filter{}) {
			must(t, err)
			read = append(read, a)
		}
		for a, err := range c.ListChildren(ctx, "ann") {
			must(t, err)
			read = append(read, a)
		}
		if got := strings.Count(fmt.Sprint(read), `"pro"`); got != want {
			t.Errorf("%d of %d accounts came with labels, want %d", got, len(read), want)
		}
	}
	test := func() *operation { return client.NewDebit("ann", 1, client.WithIfLabel("plan", "pro")) }
	_, selecting := charger.CountAccounts(ctx, client.Filter{Match: onPlan("pro")})
	_, searching := charger.CountAccounts(ctx, client.Filter{Match: &ballastv1.AccountFilter{Search: "p"}})
	_, requiring := charger.Submit(ctx, test())
	_, previewing := charger.Preview(ctx, test())
	_, crediting := charger.Preview(ctx, client.NewCredit("ann", 1))
	for _, err := range []error{selecting, searching, requiring, previewing} {
		wantRefused(t, err, codes.PermissionDenied, "a charger may not read labels")
	}
	wantRefused(t, crediting, codes.PermissionDenied, "role writer")
	_, err = charger.CountAccounts(ctx, client.Filter{Match: &ballastv1.AccountFilter{Status: ballastv1.AccountStatus_ACCOUNT_STATUS_FROZEN}})
	must(t, err)
}

func TestReportsSelectByTodaysLabels(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	for i, spent := range []int64{30, 70, 50, 0} {
		account := fmt.Sprint("account-", i)
		_, err := b.client.Credit(b.ctx(), account, 100)
		must(t, err)
		if spent > 0 {
			_, err = b.client.Debit(b.ctx(), account, spent, client.ID(account))
			must(t, err)
		}
		b.label(account, map[string]string{"plan": []string{"pro", "pro", "free", "pro"}[i]})
	}
	_, err := b.client.RefundPart(b.ctx(), "account-1", 45)
	must(t, err)
	for want, request := range map[string]*ballastv1.ExportReportRequest{
		"account-0 account-1 account-3 100": {Filter: onPlan("pro")},
		"account-1 70":                      {Filter: onPlan("pro"), Accounts: []string{"account-1", "account-2"}},
		"account-2 account-0 150":           {Top: 2},
		"account-0 account-1 100":           {Filter: onPlan("pro"), Top: 9},
	} {
		request.Ledger = "usd"
		report, err := b.client.ExportReport(b.ctx(), "", request)
		must(t, err)
		got := ""
		for row, err := range report.Rows() {
			must(t, err)
			got += row.GetAccount() + " "
		}
		got += fmt.Sprint(report.Totals.GetSums().GetUsed())
		if got != want {
			t.Errorf("%v: %s, want %s", request, got, want)
		}
	}
	revenue, err := b.client.ExportRevenue(b.ctx(), "", &ballastv1.ExportRevenueRequest{Ledger: "usd", Filter: onPlan("free")})
	must(t, err)
	if revenue.Currencies[0].GetEarned() != 50 {
		t.Errorf("the free plan has earned %v", revenue.Currencies)
	}
}
