package money

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// answerScope says how the ledger of an answer is known.
type answerScope uint8

const (
	// ofUnknownLedger is every answer without a row. A limited caller is denied it.
	ofUnknownLedger answerScope = iota
	// ofNoLedger answers are about the cluster.
	ofNoLedger
	// ofRequest answers are about what their request names, which was checked.
	ofRequest
	// ofParts answers consist of parts that each show their ledger.
	ofParts
)

// answerScopes has a row for each answer that a limited caller may get. Wherever a part of an
// answer shows its ledger, that is checked too, so a mistake in a handler reveals nothing.
var answerScopes = map[protoreflect.Name]answerScope{
	"StatusResponse":             ofNoLedger,
	"GetSettingsResponse":        ofNoLedger,
	"GetSettingsHistoryResponse": ofNoLedger,
	"GetClockResponse":           ofNoLedger,

	"SubmitResponse":         ofRequest,
	"SubmitStreamResponse":   ofRequest,
	"PreviewResponse":        ofRequest,
	"GetPastBalanceResponse": ofRequest,
	"GetTopUpPolicyResponse": ofRequest,
	"GetAllowanceResponse":   ofRequest,
	"ListAllowancesResponse": ofRequest,
	"GetBudgetResponse":      ofRequest,
	"GetUsageResponse":       ofRequest,
	"ExportReportResponse":   ofRequest,
	"ExportRevenueResponse":  ofRequest,
	"ListCodesResponse":      ofRequest,
	"NameCodeResponse":       ofRequest,
	"RenameCodeResponse":     ofRequest,

	"GetReferenceTotalResponse":   ofRequest,
	"ListReferenceTotalsResponse": ofRequest,
	"ListHistoryResponse":         ofRequest,

	"RefundReferenceResponse":        ofParts,
	"PreviewReferenceRefundResponse": ofParts,

	"ListLedgersResponse":     ofParts,
	"GetAccountsResponse":     ofParts,
	"ListAccountsResponse":    ofParts,
	"ListSpendersResponse":    ofParts,
	"ListChildrenResponse":    ofParts,
	"GetStatementResponse":    ofParts,
	"FilterStatementResponse": ofParts,
	"GetOperationResponse":    ofParts,
	"GetEntryResponse":        ofParts,
	"FindEntriesResponse":     ofParts,
	"GetRefusalsResponse":     ofParts,
	"GetHoldResponse":         ofParts,
	"ListHoldsResponse":       ofParts,
	"GetGrantResponse":        ofParts,
	"ListGrantsResponse":      ofParts,
	"GetTopUpResponse":        ofParts,
	"WatchResponse":           ofParts,
	"ExportAccountsResponse":  ofParts,
	"ExportEntriesResponse":   ofParts,
	"ExportBalancesResponse":  ofParts,
}

// answer returns an error unless all of an answer is known to belong to the caller's ledgers.
func (c *ledgerCheck) answer(answer any) error {
	switch a := answer.(type) {
	case streamAnswer: // an encoded SubmitStreamResponse
		return nil
	case *ballastv1.GetRefusalsResponse:
		a.Refusals = slices.DeleteFunc(a.Refusals, mayBeForeign)
	case *ballastv1.FindEntriesResponse:
		a.Refusals = slices.DeleteFunc(a.Refusals, mayBeForeign)
	case *ballastv1.GetOperationResponse:
		c.hideForeign(a)
		if a.GetKnown() && !c.ownsOutcome(a) {
			return c.deny("this id was used in another ledger, or it was refused and its ledger is unknown. If the operation is yours, " +
				"send it again to get its answer")
		}
		return nil
	}
	m, isProto := answer.(proto.Message)
	if isProto && (isOfGRPC(m) || c.ownsAnswer(m.ProtoReflect())) {
		return nil
	}
	return c.deny("the answer may belong to a ledger that this token cannot use")
}

func (c *ledgerCheck) ownsAnswer(m protoreflect.Message) bool {
	scope := answerScopes[m.Descriptor().Name()]
	return scope == ofNoLedger || scope != ofUnknownLedger && c.ownsPart(m, scope)
}

// ownsPart reports whether a part of an answer shows one of the caller's ledgers. A part that
// shows none passes only in an answer about its request.
func (c *ledgerCheck) ownsPart(m protoreflect.Message, scope answerScope) bool {
	switch part := m.Interface().(type) {
	case interface{ GetLedger() string }:
		return slices.Contains(c.ledgers, part.GetLedger())
	case *ballastv1.Ledger:
		return slices.Contains(c.ledgers, part.GetName())
	case *ballastv1.Refusal:
		return c.owns(opinfo.Name{Field: opinfo.Account, ID: part.GetResult().GetAccount()})
	case *ballastv1.GetUsageResponse: // its head stands for its many sums
		return slices.Contains(c.ledgers, part.GetHead().GetLedger())
	case *ballastv1.ReadState, *ballastv1.BooksHead:
		return true
	case *ballastv1.ReversalPreview: // GetEntry previews only entries that the caller may see
		return true
	}
	if _, isAnswer := answerScopes[m.Descriptor().Name()]; !isAnswer {
		return scope == ofRequest
	}
	owned := true
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.Message() == nil:
		case fd.IsMap():
			owned = false
		case fd.IsList():
			for i := 0; i < v.List().Len() && owned; i++ {
				owned = c.ownsPart(v.List().Get(i).Message(), scope)
			}
		default:
			owned = c.ownsPart(v.Message(), scope)
		}
		return owned
	})
	return owned
}

func (c *ledgerCheck) owns(name opinfo.Name) bool {
	owner, _ := ownerOf(c.ctx, c.store, name) // what cannot be checked is not shown
	return slices.Contains(c.ledgers, owner)
}

// mayBeForeign reports whether a refusal on an account may have the id and the reference of another
// tenant, who tried to open an account with the same id.
func mayBeForeign(r *ballastv1.Refusal) bool {
	return r.GetResult().GetCode() == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS
}

// ownsOutcome reports whether the outcome of an operation is known to be of the caller's ledgers.
func (c *ledgerCheck) ownsOutcome(a *ballastv1.GetOperationResponse) bool {
	if a.GetEntry() != nil {
		return slices.Contains(c.ledgers, a.GetEntry().GetLedger())
	}
	return c.ownsResult(c.askedID, a.GetResult())
}

// ownsResult does the same for the result that the state remembers under an id.
func (c *ledgerCheck) ownsResult(id string, r *ballastv1.Result) bool {
	switch {
	case r.GetSequence() != 0:
		return c.owns(opinfo.Name{Field: opinfo.Entry, Sequence: r.GetSequence()})
	case opinfo.RefusedWithGroup(r):
		c.store.ReadIndexed(func(s *ledger.State, _ uint64) {
			cause := s.CauseOf([]byte(id))
			r = rememberedResult(s, &cause)
		})
	}
	return !mayBeForeign(&ballastv1.Refusal{Result: r}) && c.owns(opinfo.Name{Field: opinfo.Account, ID: r.GetAccount()})
}
