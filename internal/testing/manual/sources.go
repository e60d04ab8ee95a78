package manual

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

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

// Command has the methods of cobra's commands that a table needs. Only cmd/ may import cobra.
type Command[C any] interface {
	IsAvailableCommand() bool
	HasAvailableSubCommands() bool
	HasExample() bool
	UseLine() string
	Commands() []C
}

// Commands returns a table of the commands that the help shows, and of all commands below them.
func Commands[C Command[C]](commands []C, describe func(C) string) string {
	rows := []string{Header("command", "what it does")}
	var add func(commands []C)
	add = func(commands []C) {
		for _, cmd := range commands {
			if !cmd.IsAvailableCommand() {
				continue
			}
			if !cmd.HasAvailableSubCommands() || cmd.HasExample() {
				rows = append(rows, Row(Code(strings.TrimSuffix(cmd.UseLine(), " [flags]")), Markdown(describe(cmd))))
			}
			add(cmd.Commands())
		}
	}
	add(commands)
	return strings.Join(rows, "")
}
