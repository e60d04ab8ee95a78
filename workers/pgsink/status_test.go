package pgsink

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/workers"
)

func TestSightTells(t *testing.T) {
	var monitor workers.SinkMonitor
	c := configOf("", "books")
	c.ReportTo(&monitor)
	get := func(path string) string {
		answer := httptest.NewRecorder()
		monitor.Handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, path, nil))
		return answer.Body.String()
	}
	c.Failed(errors.New("no route"))
	if text := get("/status"); !strings.Contains(text, `"waiting":true,"last_error":"no route"`) ||
		!strings.Contains(text, `"schema":"books"`) {
		t.Error(text)
	}
	c.Progress(5, 12)
	for _, want := range []string{"ballast_sink_behind_entries 7\n", "ballast_sink_waiting 0\n", "ballast_sink_position 5\n"} {
		if text := get("/metrics"); !strings.Contains(text, want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}
}
