package e2e

import (
	"context"
	"errors"
	"io"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// limitedCall is a request about account in-usd, its hold and its top-up, and what comes of it with
// a token for ledger usd, and with one for eur.
type limitedCall struct {
	request  proto.Message
	usd, eur codes.Code
}

// limitedCalls has every call that a token with a ledger may make. Roles, and tokens that are not
// in force, are tried in server/access.
func limitedCalls(hold, grant, topUp string) map[protoreflect.FullName]limitedCall {
	const may, not = codes.OK, codes.PermissionDenied
	credit := func() []*ballastv1.Operation {
		return []*ballastv1.Operation{client.NewCredit("in-usd", 1, client.WithID(client.NewID()))}
	}
	return map[protoreflect.FullName]limitedCall{
		"MoneyService.Submit":       {&ballastv1.SubmitRequest{Operations: credit()}, may, not},
		"MoneyService.SubmitStream": {&ballastv1.SubmitStreamRequest{Operations: credit()}, may, not},
		"MoneyService.GetAccounts":  {&ballastv1.GetAccountsRequest{Ids: []string{"in-usd"}}, may, not},
		"MoneyService.ListAccounts": {&ballastv1.ListAccountsRequest{Ledger: "usd"}, may, not},
		"MoneyService.GetStatement": {&ballastv1.GetStatementRequest{Account: "in-usd"}, may, not},
		"MoneyService.GetPastBalance": {
			&ballastv1.GetPastBalanceRequest{Account: "in-usd", At: &ballastv1.GetPastBalanceRequest_Sequence{Sequence: 10}}, may, not,
		},
		"MoneyService.GetOperation":   {&ballastv1.GetOperationRequest{Id: hold}, may, not},
		"MoneyService.GetHold":        {&ballastv1.GetHoldRequest{Id: hold}, may, not},
		"MoneyService.ListHolds":      {&ballastv1.ListHoldsRequest{Account: "in-usd"}, may, not},
		"MoneyService.LeaseTopUps":    {&ballastv1.LeaseTopUpsRequest{Worker: "w", Limit: 1, Timeout: 1e9}, not, not}, // of all ledgers
		"MoneyService.GetTopUp":       {&ballastv1.GetTopUpRequest{Id: topUp}, may, not},
		"MoneyService.ListTopUps":     {&ballastv1.ListTopUpsRequest{}, not, not},
		"MoneyService.GetTopUpPolicy": {&ballastv1.GetTopUpPolicyRequest{Account: "in-usd"}, may, not},
		"MoneyService.ListLedgers":    {&ballastv1.ListLedgersRequest{}, may, may}, // the list has only its own
		"MoneyService.Watch":          {&ballastv1.WatchRequest{Filter: &ballastv1.WatchFilter{Ledger: "usd"}}, may, not},
		"SupportService.GetRefusals":  {&ballastv1.GetRefusalsRequest{Account: "in-usd"}, may, not},
		"SupportService.FindEntries":  {&ballastv1.FindEntriesRequest{Text: hold}, may, may}, // what is found is looked at below
		"EntryService.GetEntry":       {&ballastv1.GetEntryRequest{Sequence: 1 << 40}, codes.NotFound, codes.NotFound},
		"BooksService.ExportAccounts": {&ballastv1.ExportAccountsRequest{Ledger: "usd", FromLeader: true}, may, not},
		"BooksService.ExportEntries":  {&ballastv1.ExportEntriesRequest{Ledger: "usd", FromLeader: true}, may, not},

		"ReportService.GetUsage":       {&ballastv1.GetUsageRequest{Account: "in-usd"}, may, not},
		"ReportService.ExportReport":   {&ballastv1.ExportReportRequest{Ledger: "usd", FromLeader: true}, may, not},
		"ReportService.ExportBalances": {&ballastv1.ExportBalancesRequest{FromLeader: true}, not, not}, // of all ledgers
		"RevenueService.ExportRevenue": {&ballastv1.ExportRevenueRequest{Ledger: "usd", FromLeader: true}, may, not},
		"SpenderService.ListSpenders":  {&ballastv1.ListSpendersRequest{Account: "in-usd"}, may, not},

		"PreviewService.Preview": {&ballastv1.PreviewRequest{Operations: credit()}, may, not},

		"AllowanceService.ListAllowances": {&ballastv1.ListAllowancesRequest{Account: "in-usd"}, may, not},

		"CodeService.NameCode":   {&ballastv1.NameCodeRequest{Ledger: "usd", Code: 7, Name: "seven"}, may, not},
		"CodeService.RenameCode": {&ballastv1.RenameCodeRequest{Ledger: "usd", Name: "seven", NewName: "sieben"}, may, not},
		"CodeService.ListCodes":  {&ballastv1.ListCodesRequest{Ledger: "usd"}, may, not},
		"StatementService.FilterStatement": {
			&ballastv1.FilterStatementRequest{Statement: &ballastv1.GetStatementRequest{Account: "in-usd"}, Code: "7"}, may, not,
		},

		"CreditService.GetGrant":     {&ballastv1.GetGrantRequest{Id: grant}, may, not},
		"CreditService.ListGrants":   {&ballastv1.ListGrantsRequest{Account: "in-usd"}, may, not},
		"CreditService.GetAllowance": {&ballastv1.GetAllowanceRequest{Account: "in-usd"}, may, not},
		"CreditService.GetBudget":    {&ballastv1.GetBudgetRequest{Account: "in-usd"}, may, not},
		"CreditService.ListChildren": {&ballastv1.ListChildrenRequest{Account: "in-usd"}, may, not},

		"SinkService.ListSinks": {&ballastv1.ListSinksRequest{}, not, not}, // a position counts the entries of all ledgers
		"SinkService.SaveSink":  {&ballastv1.SaveSinkRequest{Sink: &ballastv1.Sink{Name: "mail"}}, not, not},

		"WorkerService.ListWorkers":  {&ballastv1.ListWorkersRequest{}, not, not},
		"WorkerService.ReportWorker": {&ballastv1.ReportWorkerRequest{Kind: "postgres", Name: "books"}, not, not},

		// About no ledger.
		"ClockService.GetClock":              {&ballastv1.GetClockRequest{}, may, may},
		"OperatorService.Status":             {&ballastv1.StatusRequest{}, may, may},
		"OperatorService.GetSettings":        {&ballastv1.GetSettingsRequest{}, may, may},
		"OperatorService.GetSettingsHistory": {&ballastv1.GetSettingsHistoryRequest{}, may, may},
	}
}

// tryEveryCall makes every call that a writer may, by gRPC, with tokens that are limited to the
// ledger that it is about, and to another one.
func (w *web) tryEveryCall(ctx context.Context, m *testcluster.Member, usd, eur client.Token, hold, grant, topUp string) {
	w.t.Helper()
	calls := limitedCalls(hold, grant, topUp)
	connect := func(token client.Token) *grpc.ClientConn {
		conn, err := grpc.NewClient("passthrough:///"+m.ClientAddress, grpc.WithPerRPCCredentials(token),
			grpc.WithTransportCredentials(credentials.NewTLS(w.http.Transport.(*http.Transport).TLSClientConfig.Clone())))
		must(w.t, err)
		w.t.Cleanup(func() { conn.Close() })
		return conn
	}
	ofUSD, ofEUR := connect(usd), connect(eur)
	protoregistry.GlobalFiles.RangeFilesByPackage("ballast.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				method := methods.Get(j)
				name := "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
				if !access.Rules()[name].Allows(tlsauth.Writer) { // tokens of operators have no ledgers
					continue
				}
				c, known := calls[method.FullName()[len("ballast.v1."):]]
				if !known {
					w.t.Errorf("%s is not tried", name)
					continue
				}
				if _, err := callOnce(ctx, ofUSD, name, method, c.request); status.Code(err) != c.usd {
					w.t.Errorf("%s with a token for usd: %v, want %v", name, err, c.usd)
				}
				answer, err := callOnce(ctx, ofEUR, name, method, c.request)
				if status.Code(err) != c.eur {
					w.t.Errorf("%s with a token for eur: %v, want %v", name, err, c.eur)
				}
				if found, ok := answer.(*ballastv1.FindEntriesResponse); ok && len(found.GetEntries()) > 0 {
					w.t.Errorf("a token for eur finds %v", found)
				}
			}
		}
		return true
	})
}

// callOnce makes a call with one request, and returns the first answer.
func callOnce(
	ctx context.Context, conn *grpc.ClientConn, name string, method protoreflect.MethodDescriptor, request proto.Message,
) (proto.Message, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, name)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(stream.SendMsg(request), stream.CloseSend()); err != nil && !errors.Is(err, io.EOF) { // the answer says why it ended
		return nil, err
	}
	of, err := protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())
	if err != nil {
		return nil, err
	}
	answer := of.New().Interface()
	err = stream.RecvMsg(answer)
	if one, ok := answer.(*ballastv1.SubmitStreamResponse); ok && one.GetFailure() != nil {
		err = status.Error(codes.Code(one.GetFailure().GetCode()), one.GetFailure().GetMessage())
	}
	return answer, err
}
