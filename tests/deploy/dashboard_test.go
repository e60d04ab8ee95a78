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
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const scrapeConfiguration = `
global: {scrape_interval: 1s}
scrape_configs:
  - job_name: ballast
    scheme: https
    tls_config: {ca_file: %q, cert_file: %q, key_file: %q}
    static_configs: [{targets: [%q, %q, %q]}]
`

// startPrometheus starts a Prometheus that scrapes three members, and returns its address.
func startPrometheus(t *testing.T, program string, cluster *testcluster.Cluster) string {
	t.Helper()
	files, err := cluster.Issue(tlsauth.Reader, "prometheus")
	must(t, err)
	dir, m := t.TempDir(), cluster.Members
	text := fmt.Sprintf(scrapeConfiguration, files.CA, files.Certificate, files.Key,
		m[0].OperatorAddress, m[1].OperatorAddress, m[2].OperatorAddress)
	must(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(text), 0o600))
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

// hasData returns nil if a query gives a number, in a series that has the labels of its legend.
func hasData(ctx context.Context, prometheus, query, legend string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+prometheus+"/api/v1/query?query="+url.QueryEscape(query), nil)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return err
	}
	if answer.Error != "" {
		return testcluster.Final(errors.New(answer.Error))
	}
	if len(answer.Data.Result) == 0 || answer.Data.Result[0].Value[1] == "NaN" {
		return errors.New("no data")
	}
	for label := range answer.Data.Result[0].Metric {
		legend = strings.ReplaceAll(legend, "{{"+label+"}}", "")
	}
	if strings.Contains(legend, "{{") {
		return testcluster.Final(fmt.Errorf("the series lacks the label %s", legend))
	}
	return nil
}

func TestEveryQueryOfTheDashboardHasData(t *testing.T) {
	t.Parallel()
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("prometheus is not installed (package prometheus)")
	}
	var dashboard struct {
		Panels []struct {
			Type, Title string
			Targets     []struct{ Expr, LegendFormat string }
		}
	}
	must(t, json.Unmarshal([]byte(read(t, "grafana/ballast.json")), &dashboard))
	cluster := testcluster.Start(t, testcluster.Options{TLS: true})
	prometheus := startPrometheus(t, program, cluster)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	files, err := cluster.Issue(tlsauth.Operator, "test")
	must(t, err)
	c, err := client.New(cluster.Endpoints(), client.WithTLS(files.CA, files.Certificate, files.Key))
	must(t, err)
	defer c.Close()
	_, err = c.Operator().SetSettings(ctx, &ballastv1.Settings{CheckpointInterval: new(uint32(10))}) // states are compared soon
	must(t, err)
	_, err = c.CreateLedger(ctx, "usd", "USD", 2)
	must(t, err)
	_, err = c.CreateAccount(ctx, "alice", "usd", client.Limits{})
	must(t, err)

	await := func(title, query, legend string) {
		query = strings.NewReplacer("$job", "ballast", "$__rate_interval", "1m").Replace(query)
		must(t, testcluster.Until(ctx, title+": "+query, func(ctx context.Context) error {
			if _, err := c.Debit(ctx, "alice", 1); !errors.Is(err, client.ErrInsufficientFunds) { // rates need traffic
				return fmt.Errorf("a debit from an empty account: %w", err)
			}
			return hasData(ctx, prometheus, query, legend)
		}))
	}
	await("refusals are counted", `sum(ballast_results_total{result="insufficient_funds"}) > 0`, "")
	queries := 0
	for _, panel := range dashboard.Panels {
		if len(panel.Targets) == 0 && panel.Type != "row" {
			t.Errorf("%s has no query", panel.Title)
		}
		for _, target := range panel.Targets {
			await(panel.Title, target.Expr, target.LegendFormat)
			queries++
		}
	}
	t.Logf("%d queries have data", queries)
}

func TestCertificateAlertGoesByAShareOfTheLife(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/certificate_alert.yaml")
	must(t, err)
}

func TestAlertsOfWorkersAndTokens(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/worker_alerts.yaml")
	must(t, err)
}
