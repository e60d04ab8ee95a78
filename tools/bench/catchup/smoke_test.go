package catchup

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/ballastdb/ballast/admin/workload"
)

// TestSmoke runs one case, so that the harness does not rot.
func TestSmoke(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: it runs clusters of real processes; make test and CI run it")
	}
	report, err := Run(t.Context(), "one-percent", Options{Dir: t.TempDir(), Smoke: true, Tell: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	var text, rows bytes.Buffer
	if err := report.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	t.Logf("\n%s", &text)
	if err := report.WriteJSON(&rows); err != nil {
		t.Fatal(err)
	}
	var decoded []workload.Row
	if err := json.Unmarshal(rows.Bytes(), &decoded); err != nil || len(decoded) == 0 {
		t.Fatalf("%d rows, %v", len(decoded), err)
	}
}
