package main

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// raisableCluster has cluster version 8, a member that supports 9, and one sink.
type raisableCluster struct {
	ballastv1.UnimplementedOperatorServiceServer
	ballastv1.UnimplementedWorkerServiceServer

	address   string
	processes []*ballastv1.WorkerProcess
	raised    atomic.Bool
}

func (c *raisableCluster) Status(context.Context, *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	status := soleLeader("a")
	status.ClusterVersion, status.NewestClusterVersion = 8, 9
	status.Members[0].ClientAddress = c.address
	return status, nil
}

func (c *raisableCluster) ListWorkers(context.Context, *ballastv1.ListWorkersRequest) (*ballastv1.ListWorkersResponse, error) {
	return &ballastv1.ListWorkersResponse{Workers: []*ballastv1.Worker{{Kind: "kafka", Name: "feed", Processes: c.processes}}}, nil
}

func (c *raisableCluster) RaiseClusterVersion(
	context.Context, *ballastv1.RaiseClusterVersionRequest,
) (*ballastv1.RaiseClusterVersionResponse, error) {
	c.raised.Store(true)
	return &ballastv1.RaiseClusterVersionResponse{Before: 8, Version: 9}, nil
}

func TestRaiseVersionNamesOldSinks(t *testing.T) {
	runs := func(version string) []*ballastv1.WorkerProcess {
		return []*ballastv1.WorkerProcess{{Host: "web-1", Version: version}}
	}
	for _, c := range []struct {
		line      string
		processes []*ballastv1.WorkerProcess
		raises    bool
		says      string
	}{
		{"raise-version", runs("0.8.0"), false, "kafka feed runs 0.8.0 on web-1. To raise the version anyway"},
		{"raise-version 9", runs("0.8.0"), true, "kafka feed runs 0.8.0"},
		{"raise-version", nil, true, "kafka feed is not running (version unknown)"},
		{"raise-version", runs("0.9.0"), true, ""},
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		cluster, server := &raisableCluster{address: listener.Addr().String(), processes: c.processes}, grpc.NewServer()
		ballastv1.RegisterOperatorServiceServer(server, cluster)
		ballastv1.RegisterWorkerServiceServer(server, cluster)
		go func() { _ = server.Serve(listener) }()
		var out, notes strings.Builder
		code := run(t.Context(), strings.Fields("cluster "+c.line+" --endpoints "+cluster.address), cli.Streams{Out: &out, Err: &notes})
		server.Stop()
		said := strings.Join(strings.Fields(notes.String()), " ")
		if cluster.raised.Load() != c.raises || (code == cli.ExitDone) != c.raises ||
			!strings.Contains(said, c.says) || strings.Contains(said, "kafka") != (c.says != "") {
			t.Errorf("%s with %v: exit code %d, raised %t: %s", c.line, c.processes, code, cluster.raised.Load(), said)
		}
	}
}
