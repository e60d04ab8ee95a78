package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/survey"
)

// A member on a read-only file system has not measured its disk.
func TestAnUnmeasuredDiskDoesNotLookFull(t *testing.T) {
	for want, disk := range map[string]*ballastv1.DiskStatus{
		"not known": {Problem: "read-only file system"},
		"0 B free":  {SizeBytes: 100},
	} {
		answers := []client.MemberStatus{{Status: &ballastv1.StatusResponse{Name: "node-1", Disk: disk}}}
		page := &cluster{Cluster: survey.Of(answers, why)}
		w := httptest.NewRecorder()
		write(w, http.StatusOK, "cluster", &view{Body: page})
		if !strings.Contains(w.Body.String(), `data-name="Disk">`+want) {
			t.Errorf("want %q as the disk in:\n%s", want, w.Body)
		}
	}
}

// A member without a leader cannot check tokens, so it lets every cookie in.
func TestOnlyAKnownTokenSeesTheMembersWithoutALeader(t *testing.T) {
	silent, err := client.New([]string{"127.0.0.1:27001"})
	if err != nil {
		t.Fatal(err)
	}
	if err := silent.Close(); err != nil { // no member answers a closed client
		t.Fatal(err)
	}
	names := map[string]string{"known": "anna"}
	pages := New(Config{
		Clock:    time.Now,
		Client:   func(string) (*client.Client, func(), error) { return silent, func() {}, nil },
		Caller:   func(*http.Request) (string, error) { return "", nil },
		Describe: func(token string) (string, bool) { return names[token], false },
		Members: func() []*ballastv1.Member {
			return []*ballastv1.Member{{Id: "2", Name: "node-2", ClientAddress: "127.0.0.1:27002"}}
		},
	})
	for token, want := range map[string]bool{"known": true, "made-up": false} {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, clusterPath, nil), httptest.NewRecorder()
		r.AddCookie(&http.Cookie{Name: tokenCookie, Value: token})
		pages.ServeHTTP(w, r)
		if got := strings.Contains(w.Body.String(), "node-2"); got != want || w.Code != http.StatusOK {
			t.Errorf("the %s token gets status %d, and sees the member: %v", token, w.Code, got)
		}
	}
}
