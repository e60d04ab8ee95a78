package sdk

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// serveModel answers as OpenAI's chat completions do: 20 words, and then, if it was asked for, a
// usage of 20,000 tokens. With the prompt "fail", the stream ends with an error after five words.
func serveModel(w http.ResponseWriter, r *http.Request) {
	var asked struct {
		Messages []struct{ Content string }
		Options  map[string]bool `json:"stream_options"`
	}
	err := json.NewDecoder(r.Body).Decode(&asked)
	if err != nil || len(asked.Messages) != 1 || r.URL.Path != "/chat/completions" {
		http.Error(w, "expected a chat with one message", http.StatusBadRequest)
		return
	}
	const chunk = `{"id":"chat-1","object":"chat.completion.chunk","created":1,"model":"mock",`
	events := slices.Repeat([]string{chunk + `"choices":[{"index":0,"delta":{"content":"word "}}]}`}, 20)
	events = append(events, chunk+`"choices":[{"index":0,"delta":{},"finish_reason":"stop"}]}`)
	if asked.Options["include_usage"] {
		events = append(events, chunk+`"choices":[],"usage":{"prompt_tokens":10,"completion_tokens":19990,"total_tokens":20000}}`)
	}
	if asked.Messages[0].Content == "fail" {
		events = append(events[:5], `{"error":{"message":"the model has failed","type":"server_error"}}`)
	}
	w.Header().Set("Content-Type", "text/event-stream")
	for _, event := range append(events, "[DONE]") {
		_, _ = fmt.Fprintf(flushing{w}, "data: %s\n\n", event) // the reader may have left
	}
}

// TestModels runs the examples for real clients of models against a mock. A token costs 0.000015.
func TestModels(t *testing.T) {
	t.Parallel()
	dependOn(t, "examples/streams-python", "tests/sdk/testdata")
	s, model := openShop(t, testcluster.Options{Members: 1}), httptest.NewServer(http.HandlerFunc(serveModel))
	t.Cleanup(model.Close)
	_, err := s.operator.CreateLedger(t.Context(), "micro", "USD", 6)
	must(t, err)
	env := slices.Concat(s.env, []string{
		"OPENAI_BASE_URL=" + model.URL, "OPENAI_API_KEY=none", "NO_PROXY=*", "no_proxy=*", "PYTHONDONTWRITEBYTECODE=1",
		"PYTHONPATH=" + inRepository(t, "sdk/python/src") + ":" + inRepository(t, "examples/streams-python"),
	})
	customers := []struct {
		prompt             string
		balance, debtLimit int64
		// words has the lengths of two answers in a row.
		words, posted string
	}{
		{"rich", 1_000000, 0, "20 20", "0.400000"},
		{"debt", 200000, 2_000000, "20 0", "-0.100000"},
		{"no-debt", 200000, 0, "20 0", "0.000000"},
		{"poor", 7 * 15, 0, "7 0", "0.000000"},
		{"fail", 1_000000, 0, "5 5", "0.999850"},
	}
	for _, example := range []string{"openai_stream.py", "openai.mjs", "ai-sdk.mjs"} {
		t.Run(example, func(t *testing.T) {
			var command, want []string
			if filepath.Ext(example) == ".py" {
				command = []string{python(t, "httptools", "openai"), "ask_model.py"}
			} else {
				command = []string{"node", "ask_model.mjs", filepath.Join(typeScript(t), "examples", example)}
			}
			for _, c := range customers {
				account := example + ":" + c.prompt
				s.open(t, account, "micro", c.balance, c.debtLimit)
				command = append(command, account, account)
				want = append(want, c.words)
			}
			output := newShell(t, env...).run("testdata", command[0], command[1:]...)
			if !strings.Contains(output, "words: "+strings.Join(want, " ")) || !strings.Contains(output, "could not charge 0.100000") {
				t.Fatalf("want the words %q and one loss, got:\n%s", want, output)
			}
			for _, c := range customers {
				s.awaitBalance(t, example+":"+c.prompt, c.posted)
			}
		})
	}
}
