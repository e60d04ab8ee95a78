package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
)

// An EventSource reconnects after a stream has ended, but never after a status other than 200.
func TestAnEventSourceMayReconnectAfterEveryTemporaryError(t *testing.T) {
	failingReads := func(err error) func(string) (*client.Client, error) {
		hook := func(context.Context, client.Call, func(context.Context) error) error { return err }
		return func(string) (*client.Client, error) {
			return client.New([]string{"127.0.0.1:1"}, client.WithHook(hook))
		}
	}
	for name, c := range map[string]struct {
		connect func(string) (*client.Client, error)
		// status is that of JSON lines, and eventStatus that of server-sent events.
		status, eventStatus int
	}{
		"no leader knows the code's name": {failingReads(&client.StatusError{Code: codes.Unavailable, Message: "no\n\nleader"}), 503, 200},
		"the look-up is shed":             {failingReads(&client.StatusError{Code: codes.ResourceExhausted}), 429, 200},
		"the member stops":                {failingReads(client.ErrClosed), 503, 200},
		"too many callers":                {func(string) (*client.Client, error) { return nil, callers.ErrFull }, 429, 200},
		"the token lacks the right":       {failingReads(&client.StatusError{Code: codes.PermissionDenied}), 403, 403},
		"the code has no such name":       {failingReads(client.ErrUnknownLedger), 404, 404},
	} {
		t.Run(name, func(t *testing.T) {
			s := New(Config{Connect: c.connect, Logger: hclog.NewNullLogger()})
			ask := func(form string) *httptest.ResponseRecorder {
				request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/feed?ledger=usd&codes=image", nil)
				request.Header.Set("Accept", form)
				answer := httptest.NewRecorder()
				s.mux.ServeHTTP(answer, request)
				return answer
			}
			lines, stream := ask(jsonLines), ask(events)
			if err := s.Close(t.Context()); err != nil {
				t.Error(err)
			}
			if lines.Code != c.status || stream.Code != c.eventStatus {
				t.Fatalf("the statuses are %d and %d, want %d and %d: %s", lines.Code, stream.Code, c.status, c.eventStatus, lines.Body)
			}
			body := stream.Body.String()
			isOneComment := strings.HasPrefix(body, ": ") && strings.Count(body, "\n") == 2
			if stream.Code == http.StatusOK && (stream.Header().Get("Content-Type") != events || !isOneComment) {
				t.Errorf("want an empty stream, found %v and %q", stream.Header(), body)
			}
		})
	}
}
