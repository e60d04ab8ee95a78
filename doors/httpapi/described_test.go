package httpapi_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/doors/httpapi"
)

// schema is what these tests know of OpenAPI.
type schema struct {
	Ref        string `json:"$ref"`
	Type       string
	Format     string
	Enum       []string
	Properties map[string]*schema
	Required   []string
	Items      *schema
	OneOf      []*schema
	Open       any `json:"additionalProperties"`
}

type content map[string]struct{ Schema *schema }

// description is what is served, read as a program that generates clients does.
var description = sync.OnceValue(func() (d struct {
	Paths map[string]map[string]struct {
		RequestBody struct{ Content content }
		Responses   map[string]struct{ Content content }
	}
	Components struct{ Schemas map[string]*schema }
},
) {
	if err := json.Unmarshal(httpapi.Description(), &d); err != nil {
		panic(err)
	}
	return d
})

var inBraces = regexp.MustCompile(`\\\{\w+\\\}`)

// checkDescribed expects a request that was answered, and its answer, to be as the description has
// them: what it leaves out, generated clients do not see, and without what it requires they fail.
func checkDescribed(t testing.TB, method, path, body string, a answer) {
	t.Helper()
	path, _, _ = strings.Cut(path, "?")
	var best string // the one with fewest braces, as /v1/top-ups/lease is also like /v1/top-ups/{id}
	for template, methods := range description().Paths {
		like := regexp.MustCompile("^" + inBraces.ReplaceAllString(regexp.QuoteMeta(template), "[^/]+") + "$")
		if _, known := methods[strings.ToLower(method)]; known && like.MatchString(path) && (best == "" ||
			strings.Count(template, "{") < strings.Count(best, "{")) {
			best = template
		}
	}
	if best == "" {
		return
	}
	operation := description().Paths[best][strings.ToLower(method)]
	expected := operation.Responses["200"].Content["application/json"]
	if a.status != 200 {
		expected = operation.Responses["default"].Content["application/problem+json"]
	} else if body != "" {
		conforms(t, "body of "+method+" "+best, operation.RequestBody.Content["application/json"].Schema, decoded(t, body))
	}
	conforms(t, "answer to "+method+" "+best, expected.Schema, decoded(t, a.body))
}

func decoded(t testing.TB, text string) (value any) {
	t.Helper()
	must(t, json.Unmarshal([]byte(text), &value))
	return value
}

func conforms(t testing.TB, at string, s *schema, value any) {
	t.Helper()
	for s != nil && s.Ref != "" {
		s = description().Components.Schemas[strings.TrimPrefix(s.Ref, "#/components/schemas/")]
	}
	if s == nil {
		t.Errorf("%s: it is not described", at)
		return
	}
	for _, choice := range s.OneOf {
		if _, isText := value.(string); isText == (choice.Type == "string") {
			s = choice
		}
	}
	is := s.Type
	switch v := value.(type) {
	case map[string]any:
		is = "object"
		for name, member := range v {
			if s.Open == nil {
				conforms(t, at+"."+name, s.Properties[name], member)
			}
		}
		for _, name := range s.Required {
			if _, there := v[name]; !there {
				t.Errorf("%s: %s is missing", at, name)
			}
		}
	case []any:
		is = "array"
		for i, element := range v {
			conforms(t, fmt.Sprintf("%s[%d]", at, i), s.Items, element)
		}
	case string:
		is = "string"
		if _, err := time.Parse(time.RFC3339Nano, v); s.Format == "date-time" && err != nil || s.Enum != nil && !slices.Contains(s.Enum, v) {
			t.Errorf("%s is %q, want %s %q", at, v, s.Format, s.Enum)
		}
	case float64:
		is = "integer"
	case bool:
		is = "boolean"
	}
	if is != s.Type {
		t.Errorf("%s is %v, want %s", at, value, s.Type)
	}
}
