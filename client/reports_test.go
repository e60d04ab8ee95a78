package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// reporter is a member at index 9 that sends a report in pieces, or fails with a code.
type reporter struct {
	ballastv1.UnimplementedMoneyServiceServer
	ballastv1.UnimplementedReportServiceServer
	place int
	code  codes.Code
}

func (reporter) ListLedgers(context.Context, *ballastv1.ListLedgersRequest) (*ballastv1.ListLedgersResponse, error) {
	return &ballastv1.ListLedgersResponse{State: &ballastv1.ReadState{Index: 9}}, nil
}

func (m reporter) ExportReport(r *ballastv1.ExportReportRequest, stream grpc.ServerStreamingServer[ballastv1.ExportReportResponse]) error {
	if m.code != codes.OK {
		return status.Error(m.code, "no report")
	}
	member := fmt.Sprintf("member %d from index %d, may lead: %t", m.place, r.GetLeastIndex(), r.GetFromLeader())
	var err error
	for _, piece := range []*ballastv1.ExportReportResponse{
		{Head: &ballastv1.ReportHead{Member: member}},
		{},
		{Accounts: []*ballastv1.AccountSums{{Account: "alice"}}},
		{Totals: &ballastv1.ReportTotals{Accounts: 1}},
		{Totals: &ballastv1.ReportTotals{Days: []*ballastv1.DaySums{{}}}},
		{Totals: &ballastv1.ReportTotals{Days: []*ballastv1.DaySums{{}}}},
		{Rows: new(uint64(1))},
	} {
		err = errors.Join(err, stream.Send(piece))
	}
	return err
}

// startReporters starts a member for each code. The client takes the first for the leader.
func startReporters(t *testing.T, answers []codes.Code) *client.Client {
	t.Helper()
	var endpoints []string
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	for place, code := range answers {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server, member := grpc.NewServer(), reporter{place: place, code: code}
		ballastv1.RegisterMoneyServiceServer(server, member)
		if code != codes.Unimplemented { // an older member lacks the whole service
			ballastv1.RegisterReportServiceServer(server, member)
		}
		serving.Go(func() { _ = server.Serve(listener) })
		t.Cleanup(server.Stop)
		endpoints = append(endpoints, listener.Addr().String())
	}
	c, err := client.New(endpoints)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestAReportComesFromAFollowerIfOneCanMakeIt(t *testing.T) {
	for want, answers := range map[string][]codes.Code{
		"member 1 from index 9, may lead: false": {codes.OK, codes.OK, codes.OK},
		"member 2 from index 9, may lead: false": {codes.OK, codes.Unimplemented, codes.OK},
		"member 0 from index 9, may lead: true":  {codes.OK, codes.ResourceExhausted, codes.FailedPrecondition, codes.Unavailable},
	} {
		report, err := startReporters(t, answers).ExportReport(t.Context(), "", &ballastv1.ExportReportRequest{Ledger: "usd"})
		if err != nil {
			t.Fatalf("%v: %v", answers, err)
		}
		rows := ""
		for row, err := range report.Rows() {
			rows += fmt.Sprint(row.GetAccount(), err)
		}
		if report.Head.GetMember() != want || rows != "alice<nil>" || report.Totals.GetAccounts() != 1 || len(report.Totals.GetDays()) != 2 {
			t.Errorf("%v: %v, rows %s, totals %v; want %s", answers, report.Head, rows, report.Totals, want)
		}
	}
}

func TestWhyThereIsNoReport(t *testing.T) {
	c := startReporters(t, []codes.Code{codes.Unimplemented, codes.Unimplemented})
	_, ofReport := c.ExportReport(t.Context(), "", &ballastv1.ExportReportRequest{})
	_, ofBalances := c.ExportBalances(t.Context(), "", &ballastv1.ExportBalancesRequest{})
	_, ofUsage := c.Usage(t.Context(), "alice", nil)
	for _, err := range []error{ofReport, ofBalances, ofUsage} {
		if !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("older members: %v", err)
		}
	}
	var said *client.StatusError
	_, err := startReporters(t, []codes.Code{codes.OK, codes.NotFound}).ExportReport(t.Context(), "", &ballastv1.ExportReportRequest{})
	if !errors.As(err, &said) || said.Code != codes.NotFound {
		t.Errorf("a wrong request is not sent to another member: %v", err)
	}
}
