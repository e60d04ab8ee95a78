//go:build compat

package compat

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

func TestAProgramWithoutPricesNeitherChargesNorLosesOne(t *testing.T) {
	v0110.requireLive(t)
	parallel(t)
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: newPrograms().ballastd()})
	current := book{t: t, ballast: newPrograms().ballast(), endpoints: cluster.Endpoints()[0]}
	old := book{t: t, ballast: v0110.programs(t).ballast(), endpoints: current.endpoints}
	run := func(b book, line string) string {
		t.Helper()
		out, err := b.try(strings.Fields("--timeout 1m " + line)...)
		must(t, err)
		return out
	}
	run(current, "ledger create usd --asset USD --scale 2")
	run(current, "account create ann --ledger usd")
	run(current, "account create bob --ledger usd")
	run(current, "topup policy ann --below 5.00 --charge 55.00 --price 40.00 --currency EUR --count 1/24h")

	run(old, "topup policy ann --payment card-2")
	run(old, "topup policy ann --below 60.00 --charge 55.00 --count 1/24h --replace")
	for _, terms := range []string{"--charge 110.00", "--up-to 110.00", "--below 5.00 --charge 110.00 --replace"} {
		if _, err := old.try(strings.Fields("topup policy ann " + terms)...); !strings.Contains(fmt.Sprint(err), "do not fit") {
			t.Errorf("%s: %v", terms, err)
		}
	}
	if leased := run(old, "topup lease"); strings.Contains(leased, "ann") {
		t.Errorf("the released command leases %s", leased)
	}

	charges := make(chan string, 10)
	processor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct {
			Data struct{ ID, Account, Amount, Currency, Credit string }
		}
		_ = json.NewDecoder(r.Body).Decode(&request) // an empty request fails the comparison below
		d := request.Data
		charges <- strings.TrimSpace(strings.Join([]string{r.URL.Path, d.Account, d.Amount, d.Currency, d.Credit}, " "))
		fmt.Fprintf(w, `{"id": %q, "status": "succeeded"}`, d.ID)
	}))
	t.Cleanup(processor.Close)
	work := func(b book, path, want string) {
		t.Helper()
		secret := "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32))
		worker, err := childproc.Start(childproc.Spec{
			Path: b.ballast, LogFile: filepath.Join(t.TempDir(), "log"), Args: []string{"topup", "worker", "--processor", processor.URL + path},
			Env: []string{"BALLAST_ENDPOINTS=" + b.endpoints, "BALLAST_PROCESSOR_SECRET=" + secret},
		})
		must(t, err)
		t.Cleanup(func() { worker.Stop(patience) })
		select {
		case got := <-charges:
			if got != want {
				t.Fatalf("the processor gets %q, want %q", got, want)
			}
		case <-time.After(patience):
			t.Fatalf("the processor does not get %q", want)
		}
	}
	run(current, "topup policy bob --below 5.00 --charge 50.00") // this top-up is behind the one with a price
	work(old, "/old", "/old/charge bob 50.00 USD")
	work(current, "/new", "/new/charge ann 40.00 EUR 55.00")

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, "the next top-up is held back", func(context.Context) error {
		if entries := run(current, "export entries -"); !strings.Contains(entries, "top_up_held_back") {
			return fmt.Errorf("the entries are %s", entries)
		}
		return nil
	}))
	for _, read := range []string{"account get ann", "topup policy ann", "topup list --ended", "statement ann", "account activity ann"} {
		run(old, read)
	}
	if len(charges) > 0 {
		t.Errorf("the processor also gets %q", <-charges)
	}
}
