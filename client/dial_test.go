package client_test

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestUnixSockets(t *testing.T) {
	_, store, members := startTest(t, 1, 1)
	dir := t.TempDir()
	t.Chdir(dir)
	path := filepath.Join(dir, "socket")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	ballastv1.RegisterMoneyServiceServer(server, members[0])
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	defer server.Stop()
	for _, endpoint := range []string{"unix:" + path, "unix://" + path, "unix:socket"} {
		c, err := client.New([]string{endpoint})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		succeed(t, 10*time.Second, c, creditAlice)
	}
	if got := store.balance("alice"); got != 3 {
		t.Errorf("balance %d, want 3", got)
	}
}
