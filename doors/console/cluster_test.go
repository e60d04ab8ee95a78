package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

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
