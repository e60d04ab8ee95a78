package money_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

var (
	badConsistency = []any{protoreflect.EnumNumber(99), protoreflect.EnumNumber(-1)}
	badPageSize    = []any{uint32(money.MaxPageSize + 1), uint32(math.MaxUint32)}
	badPageToken   = []any{"x", strings.Repeat("A", 1000)}
	badLookup      = []any{"", strings.Repeat("x", format.MaxIDLen+1)} // any text with an allowed length may be looked up
	badControl     = []any{"a\x00b", "a\nb", "a\u0085b"}
	badFilter      = []any{"USD", "a b", strings.Repeat("x", format.MaxLedgerLen+1), "é"}
)

// badReads has the values that must be refused, for each field of each read request, as badFields
// does for operations.
var badReads = map[string][]any{
	"GetAccountsRequest.ids": {
		[]string{}, make([]string, money.MaxReadIDs+1), []string{""}, []string{"alice", strings.Repeat("x", 65)},
	},
	"GetAccountsRequest.consistency": badConsistency,

	"ListAccountsRequest.prefix": {strings.Repeat("x", 65)}, "ListAccountsRequest.ledger": badFilter,
	"ListAccountsRequest.include_system": money.Anything, "ListAccountsRequest.below": {int64(5)}, // without a ledger
	"ListAccountsRequest.page_size": badPageSize, "ListAccountsRequest.page_token": badPageToken,
	"ListAccountsRequest.consistency": badConsistency,
	"ListAccountsRequest.count":       money.Anything,

	"AccountFilter.prefix": {strings.Repeat("x", 65)}, "AccountFilter.search": {strings.Repeat("x", 201)},
	"AccountFilter.labels": {map[string]string{"Plan": "pro"}, map[string]string{"plan": ""}},
	"AccountFilter.status": {protoreflect.EnumNumber(6), protoreflect.EnumNumber(257), protoreflect.EnumNumber(-1)},
	"AccountFilter.words":  {strings.Repeat("x", 201)}, "AccountFilter.no_parent": money.Anything, "AccountFilter.no_renewals": {true},
	"AccountFilter.without_label":  {[]string{"Plan"}, []string{"plan="}, slices.Repeat([]string{"plan"}, 17)},
	"AccountFilter.expires_before": {int64(-1)}, "AccountFilter.below": {int64(5)}, // without a ledger

	"GetStatementRequest.account": badLookup, "GetStatementRequest.before_sequence": money.Anything,
	"GetStatementRequest.after_sequence": money.Anything, "GetStatementRequest.forward": money.Anything,
	"GetStatementRequest.from_time": {int64(-1), int64(math.MinInt64)}, "GetStatementRequest.until_time": {int64(-1), int64(math.MinInt64)},
	"GetPastBalanceRequest.account": badLookup, "GetPastBalanceRequest.consistency": badConsistency,
	"GetPastBalanceRequest.sequence": money.Anything, "GetPastBalanceRequest.time": {int64(0), int64(-1), int64(math.MinInt64)},
	"GetStatementRequest.page_size": badPageSize, "GetStatementRequest.consistency": badConsistency,

	"GetOperationRequest.id": badLookup, "GetOperationRequest.consistency": badConsistency,
	"GetHoldRequest.id": badLookup, "GetHoldRequest.consistency": badConsistency,
	"ListHoldsRequest.account": badLookup, "ListHoldsRequest.page_size": badPageSize,
	"ListHoldsRequest.page_token": badPageToken, "ListHoldsRequest.consistency": badConsistency,
	"ListLedgersRequest.consistency": badConsistency, "ListLedgersRequest.name": money.Anything,

	"WatchRequest.after_sequence": money.Anything, "WatchRequest.after_link": money.Anything, "WatchRequest.from_now": money.Anything,
	"WatchRequest.heartbeat": {int64(-1), int64(1), int64(money.MinHeartbeat) - 1, int64(money.MaxHeartbeat) + 1, int64(math.MaxInt64)},
	"WatchFilter.ledger":     badFilter, "WatchFilter.accounts": {
		make([]string, money.MaxWatchAccounts+1), []string{""}, []string{"alice", strings.Repeat("x", 65)},
	},
	"WatchFilter.kinds": {[]protoreflect.EnumNumber{0}, []protoreflect.EnumNumber{1, 99}, []protoreflect.EnumNumber{-1}},
	"WatchFilter.codes": {make([]uint32, money.MaxWatchCodes+1)},

	"LeaseTopUpsRequest.worker":  append([]any{strings.Repeat("x", format.MaxHolderLen+1)}, badControl...),
	"LeaseTopUpsRequest.limit":   {uint32(0), uint32(money.MaxLeases + 1), uint32(math.MaxUint32)},
	"LeaseTopUpsRequest.timeout": money.BadLease,
	"LeaseTopUpsRequest.priced":  money.Anything,
	"GetTopUpRequest.id":         badLookup, "GetTopUpRequest.consistency": badConsistency,
	"ListTopUpsRequest.include_ended": money.Anything, "ListTopUpsRequest.page_size": badPageSize,
	"ListTopUpsRequest.page_token": badPageToken, "ListTopUpsRequest.consistency": badConsistency,
	"GetTopUpPolicyRequest.account": badLookup, "GetTopUpPolicyRequest.consistency": badConsistency,

	"ExportAccountsRequest.least_index": money.Anything, "ExportAccountsRequest.from_leader": money.Anything,
	"ExportAccountsRequest.ledger": badFilter, "ExportAccountsRequest.include_system": money.Anything,
	"ExportEntriesRequest.least_index": money.Anything, "ExportEntriesRequest.from_leader": money.Anything,
	"ExportEntriesRequest.ledger": badFilter, "ExportEntriesRequest.caller": money.Anything,
	"ExportEntriesRequest.after_sequence": money.Anything, "ExportEntriesRequest.until_sequence": money.Anything,
	"ExportEntriesRequest.until_time": {int64(-1), int64(math.MinInt64)},
}

// goodReads are requests that are answered.
var goodReads = []proto.Message{
	&ballastv1.GetAccountsRequest{Ids: []string{"alice"}}, &ballastv1.ListAccountsRequest{}, &ballastv1.GetStatementRequest{Account: "alice"},
	&ballastv1.GetOperationRequest{Id: "open-alice"}, &ballastv1.GetHoldRequest{Id: "hold"}, &ballastv1.ListHoldsRequest{Account: "alice"},
	&ballastv1.ListLedgersRequest{}, &ballastv1.LeaseTopUpsRequest{Limit: 1, Timeout: format.MinLease},
	&ballastv1.WatchRequest{Filter: &ballastv1.WatchFilter{}},
	&ballastv1.GetPastBalanceRequest{Account: "alice", At: &ballastv1.GetPastBalanceRequest_Sequence{Sequence: 2}},
	&ballastv1.GetTopUpRequest{Id: "x"}, &ballastv1.ListTopUpsRequest{}, &ballastv1.GetTopUpPolicyRequest{Account: "alice"},
	&ballastv1.ExportAccountsRequest{Filter: &ballastv1.AccountFilter{}}, &ballastv1.ExportEntriesRequest{},
	&ballastv1.ListAccountsRequest{Filter: &ballastv1.AccountFilter{}},
}

// ask makes the call for this request and receives one answer.
func ask(ctx context.Context, conn *grpc.ClientConn, request proto.Message) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	method, streams := methodOf(request)
	if method == "" {
		return fmt.Errorf("no call takes a %T", request)
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: streams}, method)
	if err == nil {
		err = errors.Join(stream.SendMsg(request), stream.CloseSend())
	}
	if err == nil {
		err = stream.RecvMsg(&emptypb.Empty{}) // whatever the answer is
	}
	if errors.Is(err, io.EOF) || err != nil && status.Code(err) == codes.Unknown {
		return fmt.Errorf("%s: %w", method, err)
	}
	return err
}

// methodOf returns the public call that takes a request, and whether it returns a stream.
func methodOf(request proto.Message) (method string, streams bool) {
	protoregistry.GlobalFiles.RangeFilesByPackage("ballast.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				if m := service.Methods().Get(j); m.Input().FullName() == request.ProtoReflect().Descriptor().FullName() {
					method, streams = "/"+string(service.FullName())+"/"+string(m.Name()), m.IsStreamingServer()
				}
			}
		}
		return true
	})
	return method, streams
}

// TestBadInputOfEveryRead: each bad value of each field of each request that reads is refused, and
// the field is named.
func TestBadInputOfEveryRead(t *testing.T) {
	m := servertest.New(t, nil)
	m.Open(t, "alice")
	m.Submit(t, "APPLIED APPLIED", fakes.Credit("c", "alice", 100),
		fakes.Op("hold", &ballastv1.Hold{Account: "alice", Amount: 5, Timeout: 1e12}))
	met := map[string]bool{}
	for _, good := range goodReads {
		if err := ask(fakes.Context(t), m.Conn, good); err != nil && status.Code(err) != codes.NotFound {
			t.Errorf("%T: %v", good, err)
			continue
		}
		money.EachField(good.ProtoReflect(), func(_ protoreflect.Message, fd protoreflect.FieldDescriptor) {
			key := money.KeyOf(fd)
			met[key] = true
			bad, listed := badReads[key]
			if !listed {
				t.Errorf("%s has no row in badReads: say which values of it must be refused", key)
			}
			for _, value := range bad {
				request := proto.Clone(good)
				money.EachField(request.ProtoReflect(), func(m protoreflect.Message, of protoreflect.FieldDescriptor) {
					if money.KeyOf(of) == key {
						money.SetField(m, of, value)
					}
				})
				if err := ask(fakes.Context(t), m.Conn, request); status.Code(err) != codes.InvalidArgument ||
					!strings.Contains(err.Error(), string(fd.Name())) {
					t.Errorf("%s %.80q: %v, want one that names it", key, fmt.Sprint(value), err)
				}
			}
		})
	}
	for key := range badReads {
		if !met[key] {
			t.Errorf("%s is in badReads, and no request has it", key)
		}
	}
}

// TestEveryReadIsAsked lists the calls that TestBadInputOfEveryRead does not make.
func TestEveryReadIsAsked(t *testing.T) {
	asked := map[string]bool{"/ballast.v1.MoneyService/Submit": true, "/ballast.v1.MoneyService/SubmitStream": true}
	for _, request := range goodReads {
		method, _ := methodOf(request)
		asked[method] = true
	}
	for _, service := range []protoreflect.ServiceDescriptor{
		ballastv1.File_ballast_v1_money_proto.Services().ByName("MoneyService"),
		ballastv1.File_ballast_v1_books_proto.Services().ByName("BooksService"),
	} {
		for i := range service.Methods().Len() {
			if method := "/" + string(service.FullName()) + "/" + string(service.Methods().Get(i).Name()); !asked[method] {
				t.Errorf("%s is not asked with bad fields: add a request to goodReads", method)
			}
		}
	}
}
