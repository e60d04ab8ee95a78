package opinfo

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A result's meaning is its comment in the proto file, and its advice is its row in refusals.go.
// If the page has a heading for the result, that heading is the anchor, and has the advice.
func TestReferenceOfResults(t *testing.T) {
	const page = "reference/results.md"
	text := manual.Read(t, page)
	fieldOrCall := regexp.MustCompile(`\[(\w+)\]`)
	words := func(pattern string) string { return manual.Markdown(fieldOrCall.ReplaceAllString(pattern, "`$1`")) }

	rows := []string{manual.Header("code", "name", "meaning", "what to do", "retry when")}
	for _, value := range manual.Comments(t, "operation.proto", "enum ResultCode")[1:] {
		code := ballastv1.ResultCode(ballastv1.ResultCode_value[value.Name])
		_, anchor, _ := strings.Cut(RefusalPage(CodeName(code)), "#")
		name, row := strings.ToUpper(CodeName(code)), refusals[code]
		label, meaning, advice := fmt.Sprintf("<a id=%q></a>%s", anchor, name), value.Comment, words(row.Remedy)
		if strings.Contains(text, "\n### "+name+"\n") {
			first, _, _ := strings.Cut(strings.TrimSuffix(meaning, "."), ". ")
			label, meaning, advice = name, first+".", "[See below](#"+anchor+")"
		} else if strings.Contains(advice, "{") {
			t.Errorf("the advice for %s needs values of a call, so give it a heading in docs/%s", name, page)
		}
		rows = append(rows, manual.Row(fmt.Sprint(int(code)), label, manual.Markdown(meaning), advice, cmp.Or(words(row.Once), "no retry")))
	}
	if len(rows) != len(ballastv1.ResultCode_name) {
		t.Error("a result lacks its comment in operation.proto")
	}
	manual.Check(t, page, "results", strings.Join(rows, ""))
}
