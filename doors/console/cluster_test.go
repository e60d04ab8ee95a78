package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A member on a read-only file system has not measured its disk.
func TestAnUnmeasuredDiskDoesNotLookFull(t *testing.T) {
	for want, disk := range map[string]*ballastv1.DiskStatus{
		"not known": {Problem: "read-only file system"},
		"0 B free":  {SizeBytes: 100},
	} {
		page := &cluster{Members: []*member{{Name: "node-1", Status: &ballastv1.StatusResponse{Disk: disk}}}}
		w := httptest.NewRecorder()
		write(w, http.StatusOK, "cluster", &view{Body: page})
		if !strings.Contains(w.Body.String(), `data-name="Disk">`+want) {
			t.Errorf("want %q as the disk in:\n%s", want, w.Body)
		}
	}
}
