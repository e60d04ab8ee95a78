package money

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// All ledgers share one space of ids, and one of accounts. A token's prefix gives its tenant a part
// of both. A denial is the same whether another tenant uses the id or not.

func (c *ledgerCheck) lacksPrefix(what, id string) error {
	return outcome.NotDone(codes.PermissionDenied, fmt.Sprintf("%s %q lacks this token's prefix: write %q",
		what, outcome.Clip(id), c.prefix+outcome.Clip(id)))
}

// operationID returns an error unless the caller may use up an id, or ask for its outcome.
func (c *ledgerCheck) operationID(id string) error {
	if c.prefix == "" {
		return nil
	}
	if err := c.checkNameBased(id); err != nil {
		return err
	}
	switch {
	case opid.IsWithin(c.prefix, id):
		return nil
	case c.op != nil && c.isDerivedID(id):
		c.derivedIDs = append(c.derivedIDs, id)
		return nil
	case c.op.GetCharge().GetHold() != "": // the server replaces this id
		return nil
	case c.op == nil && id == c.askedID && opid.IsOpaque(id): // see hideForeign
		return nil
	}
	return c.lacksPrefix("the id", id)
}

// isDerivedID reports whether the operation's id comes from its hold, its top-up or its grant,
// whose owner is checked separately, or from such an id earlier in the request.
func (c *ledgerCheck) isDerivedID(id string) bool {
	key, _, isInGroup := opid.CutPlace(id)
	switch capture, void, charge := c.op.GetCaptureHold(), c.op.GetVoidHold(), c.op.GetCharge(); {
	case isInGroup && slices.Contains(c.derivedIDs, key):
		return true
	case opid.IsDerived(id):
		subject := opinfo.Subject(c.op)
		return subject.Class() != opinfo.Account && opid.IsDerived(subject.ID) && strings.HasPrefix(id, subject.ID)
	case capture != nil:
		return id == opid.EndOfHold(capture.GetHold(), capture.GetAmount())
	case void != nil:
		return id == opid.EndOfHold(void.GetHold(), 0)
	case charge.GetHold() != "":
		return id == opid.OfHoldsCharge(charge.GetHold(), charge.GetAmount())
	}
	return false
}

// prefixOf returns an error if a name lacks the prefix. An opaque name passes only if it exists in
// the caller's ledgers, which mustOwn asks the caller to check.
func (c *ledgerCheck) prefixOf(name opinfo.Name) (mustOwn bool, _ error) {
	isAccount := name.Class() == opinfo.Account
	switch {
	case c.prefix == "", name.Class() == opinfo.Entry, opid.IsWithin(c.prefix, name.ID):
		return false, nil
	case isAccount && (c.isSystemAccount(name.ID) || opid.IsDerived(name.ID)): // no account is derived
		return false, nil
	case !isAccount && c.op.GetCharge() == nil && opid.IsOpaque(name.ID):
		return true, nil
	}
	return false, c.lacksPrefix("the "+nouns[name.Class()], name.ID)
}

// isSystemAccount reports whether an account is one that the caller's ledgers have by themselves.
func (c *ledgerCheck) isSystemAccount(id string) bool {
	return slices.ContainsFunc(c.ledgers, func(ledger string) bool { return strings.HasPrefix(id, "@"+ledger+"/") })
}

// hideForeign makes the outcome of an opaque id look unknown, unless it is the caller's. A denial
// would show that another tenant has used the id from which it is derived.
func (c *ledgerCheck) hideForeign(a *ballastv1.GetOperationResponse) {
	if c.prefix != "" && opid.IsOpaque(c.askedID) && a.GetKnown() && !c.ownsOutcome(a) {
		a.Known, a.Result, a.Entry, a.InGroup = false, nil, nil, false
	}
}

// notFound returns the answer to a read of an opaque name that is not the caller's, or nil for a
// denial. Callers try a payment's id as a grant and then as a top-up, which a denial would end.
func notFound(name opinfo.Name) *outcome.Failure {
	switch name.Class() {
	case opinfo.Grant:
		return noGrant(name.ID)
	case opinfo.TopUp:
		return noTopUp(name.ID)
	}
	return nil
}

// isSimpleWithin is the check of the prefix for a credit, a debit or a transfer that is not
// decoded.
func isSimpleWithin(op *format.Operation, prefix []byte) bool {
	isWithin := func(id []byte) bool {
		if len(id) == 0 || bytes.HasPrefix(id, prefix) {
			return true
		}
		_, isUUID := format.ParseAnyUUID(id)
		return isUUID && !format.MayBeDerivedID(id)
	}
	return isWithin(op.ID) && !opid.IsNameBased(op.ID) && isWithin(op.Debit) && isWithin(op.Credit)
}
