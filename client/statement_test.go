package client_test

import (
	"context"
	"errors"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// unfilteredStatements has only the call that released members have.
type unfilteredStatements struct {
	ballastv1.UnimplementedMoneyServiceServer
}

func (unfilteredStatements) GetStatement(context.Context, *ballastv1.GetStatementRequest) (*ballastv1.GetStatementResponse, error) {
	return &ballastv1.GetStatementResponse{Entries: []*ballastv1.Entry{{Sequence: 1}}}, nil
}

func TestAnOlderMemberIgnoresNoFilter(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	ballastv1.RegisterMoneyServiceServer(server, unfilteredStatements{})
	go func() { _ = server.Serve(listener) }() // ends with Stop
	defer server.Stop()
	c, err := client.New([]string{listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for of, want := range map[client.Stretch]error{{}: nil, {Code: "0"}: errors.ErrUnsupported, {Reference: "r"}: errors.ErrUnsupported} {
		if page, err := c.StatementPage(t.Context(), "alice", of); !errors.Is(err, want) || (len(page.GetEntries()) > 0) != (want == nil) {
			t.Errorf("%+v: %v, %v; want %v", of, page, err, want)
		}
	}
	if names, err := c.Codes(t.Context(), "usd"); len(names) > 0 || err != nil {
		t.Errorf("the names of codes are %v, %v", names, err)
	}
}
