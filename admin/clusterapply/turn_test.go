package clusterapply

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

type statusServer struct {
	ballastv1.UnimplementedOperatorServiceServer
	status *ballastv1.StatusResponse
}

func (s statusServer) Status(context.Context, *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	return s.status, nil
}

// runAgainst returns a run whose cluster has a voter for each letter, and a leads. L is a low disk.
func runAgainst(t *testing.T, disks string) *Run {
	t.Helper()
	var members []*ballastv1.Member
	for i := range disks {
		name := string(rune('a' + i))
		members = append(members, &ballastv1.Member{Id: name, Name: name, Role: ballastv1.Role_ROLE_VOTER})
	}
	var endpoints []string
	for i, m := range members {
		s := &ballastv1.StatusResponse{Id: m.Id, Name: m.Name, Leader: "a", Members: members, Phase: ballastv1.Phase_PHASE_SERVING}
		if disks[i] == 'L' {
			s.Disk = &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_LOW}
		}
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		server := grpc.NewServer()
		ballastv1.RegisterOperatorServiceServer(server, statusServer{status: s})
		go server.Serve(listener) //nolint:errcheck // it ends with Stop
		t.Cleanup(server.Stop)
		endpoints = append(endpoints, listener.Addr().String())
	}
	c, err := client.New(endpoints)
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return &Run{Options: Options{Timeout: time.Minute}, client: c}
}

// firstWait returns what the restart of a member would wait for, or "".
func firstWait(t *testing.T, r *Run, name string) (reason string, needed bool) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.Waiting = func(text string) {
		reason = text
		cancel()
	}
	needed, _ = r.awaitTurn(ctx, &host{name: name}, true)
	return reason, needed
}

func TestARestartWaitsUntilTheClusterCanSpareTheMember(t *testing.T) {
	for _, c := range []struct{ disks, name, waits string }{
		{"...", "b", ""},
		{"..L", "b", "writes would stop without b, because c is low on disk space"},
		{"..L", "c", ""},
		{"....L", "b", ""},
		{"..", "b", ""},
	} {
		reason, needed := firstWait(t, runAgainst(t, c.disks), c.name)
		if !strings.Contains(reason, c.waits) || (reason == "") != (c.waits == "") || needed != (len(c.disks) < 3) {
			t.Errorf("%+v: waits for %q, needed: %v", c, reason, needed)
		}
	}
}

// Five voters could spare a second one.
func TestAHarmfulSettingReachesOnlyOneMember(t *testing.T) {
	r := runAgainst(t, "....L")
	r.hosts = []*host{{name: "e", started: true}}
	if reason, _ := firstWait(t, r, "b"); !strings.Contains(reason, "e was started with the plan's settings, but e is low") {
		t.Errorf("waits for %q", reason)
	}
}
