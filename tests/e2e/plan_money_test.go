package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestMoneyOfPlans plays testdata/plans.txt, which explains its lines.
func TestMoneyOfPlans(t *testing.T) {
	e := startEditor(t)
	script, err := os.ReadFile("testdata/plans.txt")
	must(t, err)
	for line := range strings.Lines(string(script)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		step, wanted, _ := strings.Cut(line, " => ")
		shown, refused := e.playStep(step)
		if refused != strings.HasPrefix(wanted, "refused") {
			t.Fatalf("%s:\n%s", line, shown)
		}
		for text := range strings.SplitSeq(strings.TrimPrefix(wanted, "refused"), " | ") {
			if text, absent := strings.CutPrefix(text, "!"); strings.Contains(shown, text) == absent {
				t.Errorf("%s: wrong about %q:\n%s", line, text, shown)
			}
		}
	}

	e.command("account", "create", "team", "--ledger", "usd")
	for seats := 1; seats <= 100; seats++ {
		terms := fmt.Sprintf(`{"amount":"%d","every":"year","price":"%d","prorate":true}`, 1200*seats, 120*seats)
		if shown, _ := e.playStep("POST /accounts/team/allowance " + terms); !strings.Contains(shown, `"charge":"120.00"`) {
			t.Fatalf("seat %d: %s", seats, shown)
		}
	}
	for pack := 1; pack <= 32; pack++ { // the plan counts as one grant
		if shown, refused := e.playStep(`POST /grants {"account":"team","amount":"5"}`); refused != (pack == 32) {
			t.Fatalf("pack %d: %s", pack, shown)
		}
		if shown, refused := e.playStep("GET /ledgers/usd/revenue?accounts=team"); refused {
			t.Fatalf("report %d: %s", pack, shown)
		}
	}
}

var grantInStep = regexp.MustCompile(`<(\w+) (\d+)>`)

// playStep returns what a command or a request shows, with single spaces.
func (e *editor) playStep(step string) (shown string, refused bool) {
	words := strings.Fields(grantInStep.ReplaceAllStringFunc(step, e.grantID))
	if words[0] == http.MethodGet || words[0] == http.MethodPost {
		answer := e.request(words[0], words[1], strings.Join(words[2:], " "))
		return e.encode(answer), answer["status"] != nil
	}
	out, err := e.run(words...)
	return strings.Join(strings.Fields(out), " "), err != nil
}

func (e *editor) grantID(name string) string {
	match := grantInStep.FindStringSubmatch(name)
	n, err := strconv.Atoi(match[2])
	must(e.t, err)
	var list struct{ Grants []struct{ ID string } }
	must(e.t, json.Unmarshal([]byte(e.encode(e.request(http.MethodGet, "/accounts/"+match[1]+"/grants?all=true", ""))), &list))
	return list.Grants[len(list.Grants)-n].ID
}
