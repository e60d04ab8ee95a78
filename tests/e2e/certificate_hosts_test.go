package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// awaitReport waits until a member reports a condition with a text, and returns all that it
// reports.
func awaitReport(
	ctx context.Context, t *testing.T, m *testcluster.Member, kind *conditions.Kind, text string,
) (found []conditions.Condition) {
	t.Helper()
	must(t, testcluster.Until(ctx, m.Name+" reports "+kind.Name, func(ctx context.Context) error {
		status, err := m.Status(ctx)
		found = conditions.Of(status)
		if !slices.ContainsFunc(found, func(c conditions.Condition) bool { return kind.Is(c) && strings.Contains(c.What, text) }) {
			return fmt.Errorf("it reports %v, %w", found, err)
		}
		return nil
	}))
	return found
}

func TestAMemberNeverLoadsACertificateThatCutsItOff(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{ByHand: true, Members: 2, TLS: true, SharedHosts: []string{"bank.example"}})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	m := cluster.Member(2)
	host, _, _ := net.SplitHostPort(m.MemberAddress)
	config, lacks := filepath.Join(m.Dir, "ballastd.toml"), "does not list this member's host "+host
	wantProblem := func(want string) {
		t.Helper()
		x, err := dial(t, cluster, tlsauth.Operator).Operator().Examine(ctx, m.ClientAddress) // on a new connection
		must(t, err)
		if got := x.GetCertificatesProblem(); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("the doctor would say %q, want %q", got, want)
		}
	}

	must(t, cluster.Reissue(m, host))
	must(t, m.Hangup())
	awaitReport(ctx, t, m, conditions.CertificateNames, "lacks bank.example")

	const moved = "new.example"
	must(t, cluster.Reissue(m, moved))
	awaitReport(ctx, t, m, conditions.CertificateFiles, lacks)
	wantProblem(lacks)
	check := exec.CommandContext(ctx, cluster.Binary(), "config", "check", "--config", config)
	if out, _ := check.CombinedOutput(); check.ProcessState.ExitCode() != 78 || !strings.Contains(string(out), lacks) {
		t.Errorf("config check: %v: %s", check.ProcessState, out)
	}

	old, err := os.ReadFile(config)
	must(t, err)
	must(t, os.WriteFile(config, []byte(strings.ReplaceAll(string(old), host+":", moved+":")), 0o600))
	wantProblem("") // a planned change of address
	must(t, exec.CommandContext(ctx, cluster.Binary(), "config", "check", "--config", config).Run())

	must(t, os.WriteFile(config, old, 0o600))
	must(t, m.Stop(ctx))
	must(t, m.Start()) // it has no working certificate to keep, so it warns and waits for the right one
	must(t, testcluster.Until(ctx, "the member warns of its host", func(context.Context) error {
		log, err := os.ReadFile(m.LogPath())
		lastWarning := string(log[max(0, bytes.LastIndex(log, []byte("the certificate lacks names"))):])
		if line, _, _ := strings.Cut(lastWarning, "\n"); !strings.Contains(line, host) {
			return fmt.Errorf("its last warning is %q, %w", line, err)
		}
		return nil
	}))
	must(t, cluster.Reissue(m, host))
	must(t, m.WaitAnswers(ctx))
}
