package money

import (
	"errors"
	"fmt"
	"hash/maphash"
	"math/bits"
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
)

// maxRequestBytes bounds the operations of a request, because they must fit in one proposal.
const maxRequestBytes = proposal.MaxRequestBytes

// admission is what requests are checked against.
type admission struct {
	// version is the cluster version.
	version uint32
	// scope is what the caller may submit.
	scope access.Scope
	books access.Books
	// isTooLate reports whether an entry is older than the caller may refund. nil: no entry is.
	isTooLate func(sequence uint64) (bool, *outcome.Failure)
	// since is the time from which ids need no search of history, or 0 if the cluster version does
	// not search it. search is set when an operation needs a search.
	since  int64
	search bool
	// holds has the holds that operations name, until search is set.
	holds [][]byte
	// now is the issue time of operations that have none.
	now int64
	// next returns the attempt that follows a remembered refusal of an id, or the given attempt.
	next func(id []byte, attempt uint32) uint32
	// Operations issued after latest (Unix nanoseconds) are refused, unless later returns a later
	// limit. The state would otherwise have to remember their refusal until their time has come.
	latest int64
	later  func() int64
	// compareClocks reads the voters' clocks, and then returns the cluster's time. May be nil.
	compareClocks func() (now int64, _ *outcome.Failure)
	// original returns what an entry moved that is to be reversed. Its errors are *outcome.Failure.
	original originalFunc
	// payment does the same for a payment that is to be charged back, and charge for a refund.
	payment, charge paymentFunc
	// groupCharges returns the other charges of a group, if an id and its entry are the group's.
	groupCharges func(id string, sequence uint64) ([]*format.Entry, *outcome.Failure)
	// hasZone reports whether the state has these rules for a time zone. nil: it has none.
	hasZone func(*format.Zone) bool
	// resolveCodes replaces the names of codes by their numbers.
	resolveCodes func([]*ballastv1.Operation) *outcome.Failure
	// noGrowth returns why the state may not grow, or nil. If it is nil itself, the state may grow.
	noGrowth func(gate.Growth) *outcome.Failure
	// hasRoom remembers what noGrowth has allowed, because one look is enough for a request.
	hasRoom [gate.NewAccounts + 1]bool
	// tookEffect reports whether an id is known to have taken effect.
	tookEffect func(id []byte) bool
	// isInHistory does the same, but fails if history cannot be searched.
	isInHistory func(id []byte) (bool, *outcome.Failure)
	// store has the precautions of a restore. nil: there are none.
	store Store
}

// encodeRequest checks the operations of one request and encodes them for a proposal. A failure
// names the operation, the field, the expected value and the one found. Nothing of the request is
// then proposed.
func encodeRequest(operations []*ballastv1.Operation, a *admission) ([]byte, *outcome.Failure) {
	if failure := checkCount(len(operations)); failure != nil {
		return nil, failure
	}
	for _, p := range operations {
		opinfo.DeriveID(p)
	}
	if failure := checkTogether(operations); failure != nil {
		return nil, failure
	}
	if failure := a.replaceCodeNames(operations); failure != nil {
		return nil, failure
	}
	if failure := a.followCaller(operations); failure != nil {
		return nil, failure
	}
	reader, latest := operationReader{original: a.original, payment: a.payment, charge: a.charge, hasZone: a.hasZone}, a.latest
	if a.since != 0 {
		reader.now = a.now
	}
	encoded := make([]byte, 0, 96*len(operations))
	for i, p := range operations {
		op, err := reader.read(p)
		if err != nil {
			if failure, is := errors.AsType[*outcome.Failure](err); is {
				return nil, failure
			}
			return nil, invalidOperation(i, p, err)
		}
		if failure := a.checkScope(i, op); failure != nil {
			return nil, failure
		}
		if failure := a.guard(operations, i, op); failure != nil {
			return nil, failure
		}
		if failure := a.checkPartID(i, p, op); failure != nil {
			return nil, failure
		}
		if failure := a.noRoom(op); failure != nil {
			return nil, failure
		}
		if failure := a.notYet(i, p, op); failure != nil {
			return nil, failure
		}
		if failure := a.mayLease(i, p); failure != nil {
			return nil, failure
		}
		if p.GetRetryRefused() {
			op.Attempt = a.next(op.ID, op.Attempt)
		}
		if op.IssuedAt > latest {
			latest = max(latest, a.later())
		}
		if op.IssuedAt > latest {
			return nil, outcome.Invalid("operations[%d].issued_at: want at most %s ahead of the server's clock, found %s ahead: "+
				"check the caller's clock",
				i, format.MaxIssuedAhead, format.MaxIssuedAhead+time.Duration(op.IssuedAt-latest))
		}
		encoded = a.append(encoded, op)
		if len(encoded) > maxRequestBytes {
			return nil, outcome.Invalid("operations: want at most %d bytes when encoded, but the request passes that limit at operation %d: "+
				"split the request",
				maxRequestBytes, i)
		}
	}
	return encoded, nil
}

// isEarly reports whether the state could refuse an operation with this issue time as TOO_EARLY.
func (a *admission) isEarly(issuedAt int64) bool {
	return issuedAt > a.latest-int64(format.MaxIssuedAhead-format.MaxEarly)
}

// followCaller brings the time up to date if an operation seems early. Its caller may have seen a
// step of the clocks before this leader has.
func (a *admission) followCaller(operations []*ballastv1.Operation) *outcome.Failure {
	early := func(p *ballastv1.Operation) bool { return a.isEarly(p.GetIssuedAt()) }
	if a.compareClocks == nil || !slices.ContainsFunc(operations, early) {
		return nil
	}
	now, failure := a.compareClocks()
	a.now, a.latest = now, now+int64(format.MaxIssuedAhead)
	return failure
}

// append encodes an operation and records whether history must be searched for it.
func (a *admission) append(encoded []byte, op *format.Operation) []byte {
	at := len(encoded)
	encoded = proposal.AppendOperation(encoded, op)
	// An optimistic operation may have taken effect under another id before cluster version 3.
	a.search = a.search || op.Optimistic || needsSearch(encoded[at:], a.since, a.latest)
	// A charge that is tried again may have been booked in part, under another id.
	a.search = a.search || a.since != 0 && op.Attempt > 1 && fsm.ChargeOf(op) != nil
	if !a.search && len(op.Hold) > 0 {
		a.holds = append(a.holds, slices.Clone(op.Hold))
	}
	return encoded
}

// mustSearch reports whether history must be searched before the encoded operations are proposed.
// The state would ask for the end of a hold by itself, but later operations would then go first.
func (a *admission) mustSearch() bool {
	if !a.search && len(a.holds) > 0 {
		a.store.ReadIndexed(func(s *ledger.State, _ uint64) { a.search = slices.ContainsFunc(a.holds, s.MayLackHold) })
	}
	return a.search
}

// fits reports whether the cluster version allows the operation. format.Validate checks everything
// else.
func (a *admission) fits(op *format.Operation) bool {
	since, _ := op.Since()
	return since <= max(format.Version1, a.version)
}

// noRoom refuses what makes the state grow while memory is low. A repeat of an operation that took
// effect adds nothing, and must get its first answer.
func (a *admission) noRoom(op *format.Operation) *outcome.Failure {
	if a.noGrowth == nil || !op.Grows() {
		return nil
	}
	growth := growthOf(op)
	if a.hasRoom[growth] {
		return nil
	}
	failure := a.noGrowth(growth)
	a.hasRoom[growth] = failure == nil
	if failure == nil || a.opensExisting(op) || a.tookEffect(op.ID) {
		return nil
	}
	return failure
}

// opensExisting reports whether an operation opens an account that exists, and so adds nothing.
// Many programs send that before each charge, such as SETNX before DECRBY.
func (a *admission) opensExisting(op *format.Operation) (exists bool) {
	if op.Kind == format.KindCreateAccount && a.store != nil {
		a.store.ReadIndexed(func(s *ledger.State, _ uint64) { exists = s.LedgerOf(op.Credit) != "" })
	}
	return exists
}

// growthOf classifies an operation that makes the state grow.
func growthOf(op *format.Operation) gate.Growth {
	if op.Kind == format.KindCreateAccount || op.Kind == format.KindSetLabels {
		return gate.NewAccounts
	}
	return gate.RunningBusiness
}

// notYet refuses what needs a higher cluster version.
func (a *admission) notYet(i int, p *ballastv1.Operation, op *format.Operation) *outcome.Failure {
	if a.fits(op) {
		return nil
	}
	const wayOut = "an operator can raise the version (ballast cluster upgrade)"
	since, field := op.Since()
	if m := p.ProtoReflect(); field == "kind" {
		field = string(m.WhichOneof(m.Descriptor().Oneofs().ByName("kind")).Name())
	}
	return outcome.Invalid("operations[%d].%s: needs cluster version %d: %s", i, field, since, wayOut)
}

func checkCount(n int) *outcome.Failure {
	if n < 1 || n > format.MaxBatch {
		return outcome.Invalid("operations: want 1 to %d, found %d", format.MaxBatch, n)
	}
	return nil
}

// checkTogether checks a request as a whole: ids must differ, and groups must end.
func checkTogether(operations []*ballastv1.Operation) *outcome.Failure {
	if first, second, twice := sameID(operations); twice {
		return outcome.Invalid("operations[%d].id: want ids that differ within a request, found %q also at operations[%d]",
			second, outcome.Clip(operations[second].GetId()), first)
	}
	group := 0
	for i, p := range operations {
		if group++; group > format.MaxGroup {
			return outcome.Invalid("operations[%d].linked: want at most %d operations in a group, found more", i, format.MaxGroup)
		}
		if p.GetCredit().GetAlreadyBooked() && (group > 1 || p.GetLinked()) {
			return outcome.Invalid("operations[%d].already_booked: want a past payment outside a group, so that a redelivery matches it", i)
		}
		if !p.GetLinked() {
			group = 0
		}
	}
	if group > 0 {
		last := len(operations) - 1
		return outcome.Invalid("operations[%d].linked: want false in the last operation of a request, found true, so the group does not end",
			last)
	}
	return nil
}

// sameID finds two operations with the same id. It uses a hash set with linear probing, at most
// half full. That takes half the time of a map, which matters because every request needs it.
func sameID(operations []*ballastv1.Operation) (first, second int, found bool) {
	table := make([]int32, 2<<bits.Len(uint(len(operations)))) // position + 1; 0: free
	seed := maphash.MakeSeed()
	for i, p := range operations {
		at := maphash.String(seed, p.GetId())
		for ; ; at++ {
			slot := &table[at%uint64(len(table))]
			if *slot == 0 {
				*slot = int32(i + 1)
				break
			}
			if other := int(*slot - 1); operations[other].GetId() == p.GetId() {
				return other, i, true
			}
		}
	}
	return 0, 0, false
}

func invalidOperation(i int, p *ballastv1.Operation, err error) *outcome.Failure {
	var field *format.FieldError
	if !errors.As(err, &field) {
		return outcome.Invalid("operations[%d]: %v", i, err)
	}
	return outcome.Invalid("operations[%d].%s: %s%s", i, field.Field, field.Problem, found(p.ProtoReflect(), field.Field))
}

// found describes the value of a field of an operation or of its kind.
func found(m protoreflect.Message, name string) string {
	if fd := m.Descriptor().Fields().ByName(protoreflect.Name(name)); fd != nil {
		if fd.IsMap() || fd.IsList() {
			return "" // the problem says which element is wrong
		}
		if text := m.Get(fd).String(); fd.Kind() == protoreflect.StringKind && len(text) > format.MaxIDLen {
			return fmt.Sprintf(", found %d bytes (%q): send a hash of it, such as SHA-256 with its 64 "+
				"hexadecimal digits", len(text), outcome.Clip(text))
		}
		if fd.Kind() == protoreflect.StringKind {
			return fmt.Sprintf(", found %q", outcome.Clip(m.Get(fd).String()))
		}
		return fmt.Sprintf(", found %v", m.Get(fd))
	}
	if oneof := m.Descriptor().Oneofs().ByName("kind"); oneof != nil {
		if fd := m.WhichOneof(oneof); fd != nil {
			return found(m.Get(fd).Message(), name)
		}
	}
	return ""
}
