package console

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// startProvider starts provider.mjs, and returns its URL and its input.
func startProvider(t *testing.T) (issuer string, input io.Writer) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "node", "provider.mjs")
	command.Stderr = t.Output()
	input, err := command.StdinPipe()
	must(t, err)
	output, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() { _ = command.Wait() }) // the test's context kills it
	line, err := bufio.NewReader(output).ReadString('\n')
	must(t, err)
	return strings.TrimSpace(line), input
}

func TestCompanyLogin(t *testing.T) {
	t.Parallel()
	chromium := findBrowser(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	const secret = "with/signs+that=need:escaping"
	secretFile := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secretFile, []byte(secret+"\n"), 0o600))
	issuer, provider := startProvider(t)
	cluster, err := testcluster.New(ctx, testcluster.Options{TLS: true, HTTP: true, Dir: t.TempDir(), Config: map[string]string{
		"oidc_issuer": issuer, "oidc_client_id": "ballast", "oidc_client_secret_file": secretFile,
		"oidc_reader_groups": "audit, finance", "oidc_writer_groups": "support",
		"clock_step_limit": "1m", // log time must not follow the steps that end sessions
	}})
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(cluster.Logs(30))
		}
		must(t, cluster.Close())
	})
	var back []string
	for _, m := range cluster.Members {
		back = append(back, "https://"+m.HTTPAddress+"/console/callback")
	}
	must(t, json.NewEncoder(provider).Encode(map[string]any{"secret": secret, "back": back}))
	must(t, cluster.StartAll())
	must(t, cluster.Form(ctx))
	s := &shop{t: t, cluster: cluster, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast")}
	s.files, err = cluster.Issue(tlsauth.Operator, "ops")
	must(t, err)
	s.operator = s.dial()
	must(t, testcluster.Until(ctx, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := s.operator.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	s.submit(ctx, client.NewCreateLedger("usd", "USD", 2), client.NewCreateAccount("acme", "usd", client.Limits{}),
		client.NewCreateAccount("limited", "usd", client.Limits{}))
	must(t, s.operator.Operator().SetDailyLimit(ctx, "usd", new(int64(10_00))))

	g := given{Chromium: chromium, Issuer: issuer}
	g.Links.First, _ = s.link()
	g.Asked, g.Other = s.roles(g.Links.First)
	s.browse(t, g)

	for _, m := range cluster.Members {
		must(t, m.Resume())
	}
	program := func(args ...string) string { return string(s.run(args...)) }
	if entries := program("export", "entries", "-", "--caller", "anna@example.com"); !strings.Contains(entries, "console:anna@example.com") {
		t.Errorf("what the writer has done:\n%s", entries)
	}
	audit := program("audit", "-o", "csv")
	if !strings.Contains(audit, "OpenSession") || !strings.Contains(audit, ".anna@example.com") || strings.Contains(audit, "eve@") {
		t.Errorf("the audit log:\n%s", audit)
	}
}
