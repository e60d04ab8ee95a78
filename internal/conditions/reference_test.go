package conditions

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfConditions(t *testing.T) {
	rows := []string{manual.Header("name", "severity", "when", "alerts")}
	for _, k := range All() {
		name := manual.Code(k.Name)
		if k.Runbook != "" {
			name = fmt.Sprintf("[%s](../runbooks/%s)", name, path.Base(k.Runbook))
		}
		rows = append(rows, manual.Row(name, k.Severity.String(), manual.Markdown(k.Cause), strings.Join(k.Alerts, ", ")))
	}
	manual.Check(t, "operating/doctor.md", "conditions", strings.Join(rows, ""))
}
