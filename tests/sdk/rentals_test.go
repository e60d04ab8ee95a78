package sdk

import (
	"bufio"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestRentalsAreBilledExactly runs the recipe for renting by time with TLS and a charger's token.
// Its process is killed between a call and the note of that call, and so is the leader.
func TestRentalsAreBilledExactly(t *testing.T) {
	t.Parallel()
	const customers, machines, funds = 50, 500, 1000_00
	program, root := python(t, "httptools"), t.TempDir()
	saveExamples(t, root, map[string]string{"python": ".py"})
	folder := filepath.Join(root, "docs_recipes_rent_by_time_md")
	s := openShop(t, testcluster.Options{TLS: true})
	for n := range customers {
		balance := int64(funds)
		if n == 0 {
			balance = 6_00 // it runs out in the second step
		}
		s.open(t, fmt.Sprint("customer-", n), "usd", balance, funds)
	}

	// schedule kills the scheduler after so many calls. If the scheduler ends first, it returns
	// the lines of its report.
	schedule := func(calls int, beforeKill func()) (report []string) {
		scheduler := exec.CommandContext(t.Context(), program, inRepository(t, "tests/sdk/testdata/scheduler.py"),
			strconv.Itoa(customers), strconv.Itoa(machines))
		scheduler.Dir, scheduler.Stderr = folder, t.Output()
		scheduler.Env = slices.Concat(scheduler.Environ(), s.env, []string{"PYTHONPATH=.:" + inRepository(t, "sdk/python/src")})
		out, err := scheduler.StdoutPipe()
		must(t, err)
		must(t, scheduler.Start())
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if rental, ok := strings.CutPrefix(lines.Text(), "rental "); ok {
				report = append(report, rental)
				continue
			}
			switch calls--; calls {
			case 100:
				beforeKill()
			case 0:
				must(t, scheduler.Process.Kill())
			}
		}
		if err := scheduler.Wait(); (err == nil) != (calls > 0) {
			t.Fatalf("the scheduler ended %d calls before its kill: %v", calls, err)
		}
		return report
	}
	schedule(300, func() {})
	schedule(451, func() {
		leader, _ := (&bank{cluster: s.cluster}).leader(t)
		must(t, leader.Kill())
	})
	schedule(700, func() {})
	report := schedule(1_000_000, func() {})

	charged := map[string]int64{}
	for n := range customers {
		id := fmt.Sprint("customer-", n)
		for e, err := range s.operator.Statement(t.Context(), id, 0, client.WithPageSize(1000)) {
			must(t, err)
			if e.GetCreditAccount() == "@usd/debits" {
				charged[e.GetReference()] += e.GetAmount()
			}
		}
		if account, err := s.operator.Account(t.Context(), id); err != nil || account.GetHeld() != 0 {
			t.Errorf("%s has %d held: %v", id, account.GetHeld(), err)
		}
	}
	var total int64
	for _, line := range report {
		var rental string
		var centsAnHour, seconds int64
		_, err := fmt.Sscan(line, &rental, &centsAnHour, &seconds)
		must(t, err)
		if want := centsAnHour * seconds / 3600; charged[rental] != want || want == 0 {
			t.Errorf("%s ran for %d s at %d an hour, and was charged %d, want %d", rental, seconds, centsAnHour, charged[rental], want)
		}
		if rental == "gpu-0" && seconds >= 1800 { // with money, it would run into its fourth step
			t.Errorf("%s ran for %d s without money", rental, seconds)
		}
		total += charged[rental]
	}
	if len(report) != machines {
		t.Errorf("%d machines have a bill, want %d", len(report), machines)
	}
	t.Logf("%d bills of %d cents in all", len(report), total)
}
