package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// hasData returns nil if a query gives a number, in a series that has the labels of its legend.
func hasData(ctx context.Context, prometheus, expr, legend string) error {
	result, err := query(ctx, prometheus, expr)
	if err != nil {
		return err
	}
	if len(result) == 0 || result[0].Value[1] == "NaN" {
		return errors.New("no data")
	}
	for label := range result[0].Metric {
		legend = strings.ReplaceAll(legend, "{{"+label+"}}", "")
	}
	if strings.Contains(legend, "{{") {
		return testcluster.Final(fmt.Errorf("the series lacks the label %s", legend))
	}
	return nil
}

func TestEveryQueryOfTheDashboardHasData(t *testing.T) {
	t.Parallel()
	var dashboard struct {
		Panels []struct {
			Type, Title string
			Targets     []struct{ Expr, LegendFormat string }
		}
	}
	must(t, json.Unmarshal([]byte(read(t, "grafana/ballast.json")), &dashboard))
	cluster := testcluster.Start(t, testcluster.Options{TLS: true})
	prometheus := startPrometheus(t, cluster, "")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c := connect(t, cluster)
	_, err := c.Operator().SetSettings(ctx, &ballastv1.Settings{CheckpointInterval: new(uint32(10))}) // states are compared soon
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
	must(t, cluster.RenewFor(cluster.Member(1), 24*time.Hour)) // gives the member a condition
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

func TestAlertsPageOnSymptoms(t *testing.T) {
	_, err := tool(t, "package prometheus", "promtool", "test", "rules", "testdata/symptom_alerts.yaml")
	must(t, err)
}
