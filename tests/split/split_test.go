// Package split runs the commands of docs/runbooks/split.md under load, and compares the result
// with a twin that was never split.
package split

import (
	"context"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// patience bounds every wait for something that will happen.
const patience = 2 * time.Minute

var must = testcheck.Must

func TestASplitEqualsItsTwin(t *testing.T) {
	slow.Test(t)
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("install jq to run this test")
	}
	var steps map[string]int
	var split, twin outcome
	ran := t.Run("split", func(t *testing.T) {
		s := openShop(t)
		r := newRunbook(s)
		stop := s.startLoad()
		r.run("1. Prepare")
		r.copyLedger()
		r.goBack()
		s.awaitLoad()
		stoppedAt := time.Now()
		r.copyLedger()
		r.switchOver()
		t.Logf("The tenant was stopped for %s.", time.Since(stoppedAt).Round(100*time.Millisecond))
		s.awaitLoad()
		steps = stop()
		// The plans that were left behind renew once, as if the operator had put off tidying up.
		s.finishJanuary()
		r.run("8. Tidy up")
		r.checkLeftovers()
		split = s.finish(r)
		r.checkAllRan()
	})
	ran = ran && t.Run("twin", func(t *testing.T) {
		s := openShop(t)
		s.service.answer("eu-slow")
		s.each(func(c *customer) {
			for range steps[c.id] {
				c.step(t.Context())
			}
		})
		s.finishJanuary()
		twin = s.finish(newRunbook(s))
	})
	if !ran {
		return
	}
	compare(t, "answers", split.answers, twin.answers, "refused", "replayed")
	compare(t, "balances", split.balances, twin.balances, "posted")
	compare(t, "cards", split.cards, twin.cards, "succeeded", "declined")
	compare(t, "events", split.events, twin.events, "grant_expired", "low_balance", "top_up_succeeded", "top_up_declined")
	compare(t, "journals", split.journals, twin.journals, "credit sold", "credit used", "credit expired", "chargebacks")
}

// outcome has lines for each customer, and for each month's journals.
type outcome struct {
	answers, balances, cards, events, journals map[string][]string
}

// compare expects equal lines, among which are all the given texts.
func compare(t *testing.T, what string, split, twin map[string][]string, texts ...string) {
	t.Helper()
	all := slices.Concat(slices.Collect(maps.Values(twin))...)
	for _, text := range texts {
		if !strings.Contains(strings.Join(all, "\n"), text) {
			t.Errorf("the twin's %s lack %q", what, text)
		}
	}
	if maps.EqualFunc(split, twin, slices.Equal) {
		t.Logf("%d lines of %s are equal.", len(all), what)
		return
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(twin)), slices.Sorted(maps.Keys(split))) {
		if !slices.Equal(split[key], twin[key]) {
			t.Errorf("the %s differ, first for %s:\nsplit: %q\ntwin:  %q", what, key, split[key], twin[key])
			return
		}
	}
}

func within(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	testcheck.Within(patience).Eventually(t, what, holds)
}
