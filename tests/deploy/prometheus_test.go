package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const scrapeConfiguration = `
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: ballast
    scheme: https
    tls_config: {ca_file: %q, cert_file: %q, key_file: %q}
    static_configs: [{targets: [%q, %q, %q]}]
`

// startPrometheus starts a Prometheus that scrapes three members and evaluates the rules, and
// returns its address.
func startPrometheus(t *testing.T, cluster *testcluster.Cluster, rules string) string {
	t.Helper()
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("prometheus is not installed (package prometheus)")
	}
	files, err := cluster.Issue(tlsauth.Reader, "prometheus")
	must(t, err)
	dir, m := t.TempDir(), cluster.Members
	text := fmt.Sprintf(scrapeConfiguration, files.CA, files.Certificate, files.Key,
		m[0].OperatorAddress, m[1].OperatorAddress, m[2].OperatorAddress)
	must(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(text), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), []byte(rules), 0o600))
	host, _, err := net.SplitHostPort(m[0].OperatorAddress) // only this cluster uses this loopback address
	must(t, err)
	address := net.JoinHostPort(host, "9090")
	process, err := childproc.Start(childproc.Spec{
		Path: program, LogFile: filepath.Join(dir, "log"),
		Args: []string{"--config.file=" + dir + "/prometheus.yml", "--storage.tsdb.path=" + dir + "/data", "--web.listen-address=" + address},
	})
	must(t, err)
	t.Cleanup(func() {
		process.Kill()
		<-process.Exited()
		if t.Failed() {
			t.Logf("Prometheus:\n%s", childproc.Tail(filepath.Join(dir, "log")))
		}
	})
	return address
}

// sample is one series of a query's result.
type sample struct {
	Metric map[string]string
	Value  [2]any
}

func query(ctx context.Context, prometheus, expr string) ([]sample, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+prometheus+"/api/v1/query?query="+url.QueryEscape(expr), nil)
	if err != nil {
		return nil, err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var answer struct {
		Error string
		Data  struct{ Result []sample }
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return nil, err
	}
	if answer.Error != "" {
		return nil, testcluster.Final(errors.New(answer.Error))
	}
	return answer.Data.Result, nil
}

// connect returns an operator's client for a cluster with TLS.
func connect(t *testing.T, cluster *testcluster.Cluster) *client.Client {
	t.Helper()
	files, err := cluster.Issue(tlsauth.Operator, "test")
	must(t, err)
	c, err := client.New(cluster.Endpoints(), client.WithTLS(files.CA, files.Certificate, files.Key))
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}
