package audit

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAFloodOfDenialsPushesNoActionOut(t *testing.T) {
	l, now, caller := open(t, vfs.NewMem()), time.Unix(7, 0), ""
	r := NewRecorder(Config{
		Log: l, By: func(context.Context) string { return caller }, Clock: func() time.Time { return now }, Logger: hclog.NewNullLogger(),
	})
	deny := func(by, call string) {
		caller, now = by, now.Add(time.Microsecond)
		r.Denied(t.Context(), call, status.Error(codes.PermissionDenied, strings.Repeat("x", maxText)))
	}
	count := func() int {
		must(t, l.Close())
		return len(newest(t, l, 1<<30))
	}
	const create = ballastv1.TokenService_CreateToken_FullMethodName
	must(t, l.Append(Entry{ID: "action", Time: now, Outcome: "OK"}))
	for range 5000 {
		deny("writer shop", create)
		deny("reader status", ballastv1.TokenService_ListTokens_FullMethodName)
	}
	deny("writer other", create)
	if n := count(); n != 3 {
		t.Errorf("%d entries, want the action and one denial for each writer", n)
	}
	for i := range 2 * maxDenials {
		deny(fmt.Sprint("writer ", i), create)
	}
	if n := count(); n != 1+maxDenials {
		t.Errorf("%d entries after one hour's flood", n)
	}
	const hours = 5
	for i := range hours * maxDenials {
		now = now.Add(time.Hour / maxDenials)
		deny(fmt.Sprint("writer ", i), create)
	}
	if n := count(); n >= hours*maxDenials || newest(t, l, n)[n-1].ID != "action" {
		t.Errorf("of %d entries, the oldest is %v", n, newest(t, l, n)[n-1].ID)
	}
}

// Older members have written such lines, and a debug bundle has what Newest returns.
func TestASecretInAnOldLineIsNotShown(t *testing.T) {
	const secret = "ballast_Zk3vQ9xLw2RtB7nYc5MhJ8dPa1UeG4sKo6ViF0qXyTA"
	l := open(t, vfs.NewMem())
	must(t, l.actions.write([]byte(`{"id":"a","request":"`+secret+`","error":"there is no token `+secret+`"}`+"\n")))
	if list := newest(t, l, 9); len(list) != 1 || strings.Contains(fmt.Sprint(list), secret) {
		t.Errorf("the entries are %v", list)
	}
}
