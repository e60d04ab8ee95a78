package bugs

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// cards is a payment processor that ignores idempotency keys, so every charge too many shows.
type cards struct {
	mu      sync.Mutex
	paid    map[string]bool // by the top-up's id
	charges map[string]int  // by account
}

func (c *cards) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var call struct {
		Type string
		Data struct{ ID, Account string }
	}
	if err := json.NewDecoder(r.Body).Decode(&call); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if call.Type == "top_up.charge" {
		c.paid[call.Data.ID] = true
		c.charges[call.Data.Account]++
	}
	if c.paid[call.Data.ID] {
		fmt.Fprintf(w, `{"id": %q, "status": "succeeded", "reference": "pi_%[1]s"}`, call.Data.ID)
	} else {
		fmt.Fprintf(w, `{"id": %q, "status": "not_found"}`, call.Data.ID)
	}
}

// runbook has the commands of Ballast in the runbook's restore that have not been run yet.
type runbook struct {
	*bank
	commands []string
}

func (b *bank) readRunbook() *runbook {
	page, err := os.ReadFile("../../docs/runbooks/fatal-entry.md")
	must(b.t, err)
	r := &runbook{bank: b}
	for _, match := range regexp.MustCompile(`(?m)^ +(ballast .*)$`).FindAllStringSubmatch(string(page), -1) {
		r.commands = append(r.commands, match[1])
	}
	return r
}

// next returns the next command, which must begin with a text.
func (r *runbook) next(begins string) string {
	r.t.Helper()
	if len(r.commands) == 0 || !strings.HasPrefix(r.commands[0], begins) {
		r.t.Fatalf("the runbook goes on with %q, want %q", r.commands, begins)
	}
	command := r.commands[0]
	r.commands = r.commands[1:]
	return command
}

// do runs a command after replacing its examples, which come in pairs with their values.
func (r *runbook) do(command string, examples ...string) string {
	r.t.Helper()
	words := strings.Fields(command)
	for i, word := range words {
		words[i] = strings.NewReplacer(examples...).Replace(word)
	}
	return r.run(0, words)
}

// printed returns the value that a command's output has in the place of a pattern's group.
func (r *runbook) printed(output, pattern string) string {
	r.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(output), " "))
	if match == nil {
		r.t.Fatalf("the output lacks %s:\n%s", pattern, output)
	}
	return match[1]
}

// awaitBalance waits for a top-up.
func (b *bank) awaitBalance(account string, want int64) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx, account+" is topped up", func(ctx context.Context) error {
		if found, err := b.client.Account(ctx, account); err != nil || found.GetPosted() != want {
			return fmt.Errorf("%v, %w", found, err)
		}
		return nil
	}))
}

func TestTheRunbookRestoresEveryBalanceAndChargesNoCardTwice(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{ByHand: true, TLS: true})
	processor := &cards{paid: map[string]bool{}, charges: map[string]int{}}
	shop := httptest.NewServer(processor)
	defer shop.Close()
	archive, signing := t.TempDir(), filepath.Join(t.TempDir(), "topup")
	must(t, os.WriteFile(signing, []byte("whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600))
	startWorker := func() *fixture.Process {
		args := []string{"topup", "worker", "--processor", shop.URL, "--secret-file", signing}
		return fixture.Start(t, childproc.Spec{Path: filepath.Join(b.planted, "ballast"), Args: args, Env: b.env})
	}
	debit := func(account string, amount int64) {
		_, err := b.client.Debit(b.ctx, account, amount)
		must(t, err)
	}
	terms := client.TokenTerms{Name: "shop", Role: "writer", Expires: time.Now().Add(90 * 24 * time.Hour)}
	token, _, err := b.client.Operator().CreateToken(b.ctx, terms)
	must(t, err)
	for _, account := range []string{"ann", "bug-read"} {
		b.credit(account, 2000)
		_, err := b.client.SetTopUpPolicy(b.ctx, account, client.TopUpPolicy{Threshold: 1000, Amount: 5000, Payment: "card"})
		must(t, err)
	}
	b.run(0, []string{"ballast", "archive", "run", archive, "--once"})

	// The archive lacks both payments. The cluster never learns the outcome of the second one.
	worker := startWorker()
	debit("ann", 1500)
	b.awaitBalance("ann", 5500)
	worker.Kill()
	debit("bug-read", 1200)
	for open, err := range b.client.ListTopUps(b.ctx, false) {
		must(t, err)
		processor.mu.Lock()
		processor.paid[open.GetId()] = true
		processor.charges[open.GetAccount()]++
		processor.mu.Unlock()
	}
	crashed, _ := b.crash(b.submitFatalGroup)

	r := b.readRunbook()
	for _, m := range b.cluster.Members {
		must(t, os.Rename(m.DataDir(), m.DataDir()+".old"))
	}
	r.next("ballast cluster restore") // it needs SSH, so the test restores by hand
	first := b.cluster.Member(1)
	report := b.run(0, []string{"ballastd", "restore", archive, "--config", configOf(first)})
	must(t, first.Start())
	epoch, id := r.printed(report, `recovery epoch is (\d+)`), r.printed(report, `of cluster (\S+),`)
	for _, m := range b.cluster.Members[1:] {
		b.run(0, []string{"ballastd", "init", "--config", configOf(m), "--cluster-id", id, "--name", m.Name, "--recovery-epoch", epoch})
		must(t, m.Start())
		b.run(0, []string{"ballast", "members", "add", m.OperatorAddress})
	}
	finish := r.next("ballast cluster finish-restore") + " --yes --confirm-tokens" // the operator's answers
	r.do(finish, "data.old", crashed.DataDir()+".old", "https://shop.example/pay", shop.URL, "plan/secrets/topup", signing)
	if len(r.commands) > 0 {
		t.Errorf("the runbook has more commands: %q", r.commands)
	}
	b.wantBalance("ann", 5500)
	b.wantBalance("bug-read", 5800)

	startWorker()
	caller := fixture.Connect(t, b.cluster, client.WithToken(first.TLS.CA, token))
	_, err = caller.Debit(b.ctx, "ann", 5000)
	must(t, err)
	b.awaitBalance("ann", 5500)
	processor.mu.Lock()
	defer processor.mu.Unlock()
	if want := map[string]int{"ann": 2, "bug-read": 1}; !maps.Equal(processor.charges, want) {
		t.Errorf("the cards were charged %v times, want %v", processor.charges, want)
	}
}
