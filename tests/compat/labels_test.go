//go:build compat

package compat

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
)

// hasLabels reports whether the release knows labels. Its testdata then has some.
func (r release) hasLabels() bool { return r.clusterVersion >= v070.clusterVersion }

// checkLabels selects accounts by the labels that a release has stored, and then changes one. The
// comparison of JSON allows added fields, so it would not notice if an erased label came back.
func (b book) checkLabels() {
	b.t.Helper()
	b.checkSelection("--label=plan=pro", "alice", "bob")
	b.checkSelection("--label=plan=free", "carol")
	b.checkSelection("--search=Zoë", "alice")
	if alice := b.run("account", "get", "alice", "-o", "json"); strings.Contains(alice, `"email"`) {
		b.t.Errorf("the erased label email is back: %s", alice)
	}

	status, answer := askHTTP(b.t, b.http, "/v1/accounts/alice/labels", "after-upgrade", object{
		"labels": object{"plan": "free"}, "if_labels": object{"plan": "pro"},
	})
	if answer["result"] != "applied" {
		b.t.Errorf("a change of a label is answered with %d %v", status, answer)
	}
	b.checkSelection("--label=plan=free", "alice", "carol")
	b.checkSelection("--search=Zoë", "alice")
}

// checkSelection expects a flag of `ballast account list` to select exactly these accounts.
func (b book) checkSelection(flag string, ids ...string) {
	b.t.Helper()
	var accounts []any
	for _, id := range ids {
		accounts = append(accounts, object{"id": id})
	}
	b.compareJSON("labels", object{"accounts": accounts}, "account", "list", flag)
}

// playLabels sets, changes and removes labels in the ledger usd, and calls check after each step.
func playLabels(t *testing.T, c *client.Client, check func()) {
	t.Helper()
	_, err := c.CreateAccount(t.Context(), "labelled", "usd", client.Limits{})
	must(t, err)
	_, err = c.SetLabels(t.Context(), "labelled", map[string]string{"plan": "free", "email": "zoe@shop.example"}, nil)
	must(t, err)
	check()
	_, err = c.SetLabels(t.Context(), "labelled", map[string]string{"plan": "pro"}, []string{"email"})
	must(t, err)
	check()
}
