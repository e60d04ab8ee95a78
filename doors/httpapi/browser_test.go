package httpapi

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// A stranger's name may lead to this address, and a page under that name must not be taken for
// ours.
func TestNamesOfStrangersAreRefused(t *testing.T) {
	done := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for host, want := range map[string]int{
		"127.0.0.1:7431": 200, "[::1]:7431": 200, "localhost:7431": 200, "localhost": 200, "member:7431": 200, "ballast.localhost:7431": 200,
		"pages.example:7431": 403, "pages.example": 403, "127.0.0.1.pages.example:7431": 403,
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/credits", nil)
		r.Host = host
		for open, want := range map[bool]int{true: want, false: 200} {
			w := httptest.NewRecorder()
			if guardBrowsers(open, done).ServeHTTP(w, r); w.Code != want {
				t.Errorf("%s, open %t: %d, want %d", host, open, w.Code, want)
			}
		}
	}
}
