package node

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/metrics"
)

// visit returns a page from a member's operator address.
func visit(t *testing.T, address, path string) (int, string) {
	t.Helper()
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	answer, err := (&http.Client{Transport: transport}).Get("http://" + address + path)
	must(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(t, err)
	return answer.StatusCode, string(text)
}

// waitPage waits until a page returns this code.
func waitPage(t *testing.T, address, path string, want int) string {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		code, text := visit(t, address, path)
		if code == want {
			return text
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s answers %d %q, want %d", path, code, text, want)
		}
	}
}

// A member without a cluster is live but not ready. Once it leads one, it is ready, and its metrics
// show what it did. These pages and the profiles are served only at the operator address.
func TestPagesOfAMember(t *testing.T) {
	c := initialised(t, loopback(9))
	r := start(t, c)
	r.status(t) // it is up
	if code, text := visit(t, c.OperatorAddress, "/livez"); code != http.StatusOK {
		t.Errorf("live: %d %q", code, text)
	}
	if code, text := visit(t, c.OperatorAddress, "/readyz"); code != http.StatusServiceUnavailable ||
		!strings.Contains(text, "waiting for a cluster") {
		t.Errorf("ready: %d %q", code, text)
	}
	if code, _ := visit(t, c.OperatorAddress, "/debug/pprof/"); code != http.StatusOK {
		t.Errorf("profiles at the operator address: %d", code)
	}
	for _, address := range []string{c.ClientAddress, c.MemberAddress} {
		if answer, err := http.Get("http://" + address + "/debug/pprof/"); err == nil {
			t.Errorf("%s answers pages: %s", address, answer.Status)
			must(t, answer.Body.Close())
		}
	}
	_, err := ballastv1.NewOperatorServiceClient(r.conn).Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	r.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 6}},
	})
	if text := waitPage(t, c.OperatorAddress, "/readyz", http.StatusOK); text != "ready\n" {
		t.Errorf("ready: %q", text)
	}
	_, text := visit(t, c.OperatorAddress, "/metrics")
	known := map[string]bool{}
	for _, d := range metrics.Definitions() {
		known[d.Name] = true
	}
	for line := range strings.SplitSeq(text, "\n") {
		name, isType := strings.CutPrefix(line, "# TYPE ballast_")
		if name, _, _ = strings.Cut(name, " "); isType && !known["ballast_"+name] {
			t.Errorf("ballast_%s is not in metrics.Definitions", name)
		}
	}
	for _, want := range []string{
		`ballast_raft_state{state="leader"} 1`, `ballast_phase{phase="serving"} 1`, "ballast_raft_leader_known 1",
		`ballast_members{role="voter"} 1`,
		`ballast_calls_total{code="OK",method="/ballast.v1.MoneyService/Submit"} 1`, "ballast_request_seconds_count 1", "ballast_disk_writable 1",
		"ballast_apply_entries_count", "ballast_lag_entries 0",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in the metrics", want)
		}
	}
	if s := r.status(t); s.Phase != ballastv1.Phase_PHASE_SERVING || s.Disk.GetFreeBytes() == 0 || s.Lag == nil {
		t.Errorf("the status says %v", s)
	}
	r.end(t)
	if rest, _ := filepath.Glob(filepath.Join(c.DataDir, ".probe*")); len(rest) > 0 {
		t.Errorf("left behind: %v", rest)
	}
}
