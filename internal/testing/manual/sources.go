package manual

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/proto"
)

// Commented is a field of a message or a value of an enum, with the comment above it.
type Commented struct{ Name, Comment string }

var commentedLine = regexp.MustCompile(`(?m)((?:^  // .*\n)+)  (?:[\w.]+ )*(\w+) = \d+;`)

// Comments returns the fields or values of a declaration such as "enum ResultCode", in their
// order. file is the name of a file in proto/ballast/v1.
func Comments(t testing.TB, file, declaration string) (list []Commented) {
	t.Helper()
	source, err := proto.Source.ReadFile("ballast/v1/" + file)
	_, body, found := strings.Cut(string(source), "\n"+declaration+" {\n")
	if !found {
		t.Fatalf("%s lacks %s: %v", file, declaration, err)
	}
	body, _, _ = strings.Cut(body, "\n}")
	for _, m := range commentedLine.FindAllStringSubmatch(body, -1) {
		words := strings.Fields(strings.ReplaceAll(m[1], "  // ", ""))
		list = append(list, Commented{Name: m[2], Comment: strings.Join(words, " ")})
	}
	return list
}

// MetricsHeader begins a table of metrics.
var MetricsHeader = Header("metric", "type", "meaning")

var describedMetric = regexp.MustCompile(`(?m)^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)`)

// Metrics returns a table of what a worker serves at /metrics.
func Metrics(t testing.TB, worker http.Handler) string {
	answer := httptest.NewRecorder()
	worker.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	rows := []string{MetricsHeader}
	for _, m := range describedMetric.FindAllStringSubmatch(answer.Body.String(), -1) {
		rows = append(rows, Row(Code(m[1]), m[3], Markdown(m[2])))
	}
	return strings.Join(rows, "")
}

// Commands returns a table of the commands that the help shows, and of all commands below them.
func Commands(commands []*cobra.Command) string {
	return Header("command", "what it does") + commandRows(commands)
}

func commandRows(commands []*cobra.Command) string {
	var rows strings.Builder
	for _, cmd := range commands {
		if !cmd.IsAvailableCommand() {
			continue
		}
		if !cmd.HasAvailableSubCommands() || cmd.HasExample() {
			rows.WriteString(Row(Code(strings.TrimSuffix(cmd.UseLine(), " [flags]")), Markdown(cmd.Short)))
		}
		rows.WriteString(commandRows(cmd.Commands()))
	}
	return rows.String()
}
