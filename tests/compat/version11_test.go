//go:build compat

package compat

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// startWithAnn starts one member with the account ann. run runs a command line there.
func startWithAnn(t *testing.T, member programs) (cluster *testcluster.Cluster, run func(p programs, line string) (string, error)) {
	cluster = testcluster.Start(t, testcluster.Options{Members: 1, Program: member.ballastd(), HTTP: true})
	run = func(p programs, line string) (string, error) {
		return try(t.Context(), "", []string{"BALLAST_ENDPOINTS=" + cluster.Endpoints()[0]}, p.ballast(), strings.Fields("--timeout 1m "+line)...)
	}
	for _, line := range []string{"ledger create usd --asset USD --scale 2", "account create ann --ledger usd", "credit ann 500.00"} {
		_, err := run(member, line)
		must(t, err)
	}
	return cluster, run
}

// A member of 0.11.0 ignores the field suspended, and would freeze the account.
func TestASuspensionNeverFreezesAtAnOlderMember(t *testing.T) {
	v0110.requireLive(t)
	parallel(t)
	cluster, run := startWithAnn(t, v0110.programs(t))
	for _, line := range []string{
		"account suspend ann", "account suspend ann --dry-run", "each --all --id stop --yes -- account suspend",
		"account list --status suspended",
	} {
		if _, err := run(newPrograms(), line); err == nil || !strings.Contains(err.Error(), "cluster version 11") {
			t.Errorf("%s: %v", line, err)
		}
	}
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	if _, err := c.SetFrozen(t.Context(), "ann", client.Suspended); !errors.Is(err, client.ErrInvalid) {
		t.Errorf("the Go library: %v", err)
	}
	for path, body := range map[string]object{
		"/v1/accounts/ann/frozen": {"frozen": true, "suspended": true},
		"/v1/groups":              {"operations": []object{{"set_frozen": object{"account": "ann", "frozen": true, "suspended": true}}}},
	} {
		status, answer := askHTTP(t, cluster.Member(1).HTTPAddress, path, "stop", body)
		if field, _ := answer["field"].(string); status != http.StatusBadRequest || !strings.HasSuffix(field, "suspended") {
			t.Errorf("%s: %d %v", path, status, answer)
		}
	}
	_, err = run(newPrograms(), "debit ann 1.00")
	must(t, err)
}

func TestOlderCommandsKeepATotalCapAndSeeASuspension(t *testing.T) {
	v0110.requireLive(t)
	parallel(t)
	old, current := v0110.programs(t), newPrograms()
	_, run := startWithAnn(t, current)
	for _, step := range []struct {
		by         programs
		line, want string
	}{
		{current, "account cap ann 200.00/total --alert 50%", ""},
		{old, "debit ann 150.00", ""},
		{old, "account cap ann 10.00/day", ""},
		{old, "account get ann", "150.00 of 200.00/total"},
		{old, "account budget ann", "200.00/total"},
		{old, "account activity ann", "150.00 used of 200.00/total"},
		{old, "export accounts -", "200.00/total"},
		{old, "account cap ann 10.00/day --replace -o json", `"total"`},
		{current, "account suspend ann", ""},
		{old, "account list --status frozen", "ann"},
	} {
		if out, err := run(step.by, step.line); err != nil || !strings.Contains(out, step.want) {
			t.Errorf("%s: want %q, got %s and the error %v", step.line, step.want, out, err)
		}
	}
}
