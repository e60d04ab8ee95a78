package opinfo

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file says which terms of an allowance or a top-up policy a request gives, keeps and removes.

// Terms is the message of an operation that can keep and remove terms.
type Terms interface {
	proto.Message
	Replaceable
	GetRemove() []string
}

// Replaceable is the message of an operation that sets terms or caps, and may leave some out.
type Replaceable interface {
	GetMerge() bool
	GetReplace() bool
}

// ReplaceableOf returns the terms or the caps that an operation sets, or nil.
func ReplaceableOf(op *ballastv1.Operation) Replaceable {
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_SetVelocity:
		return kind.SetVelocity
	case *ballastv1.Operation_SetAllowance:
		return kind.SetAllowance
	case *ballastv1.Operation_SetTopUpPolicy:
		return kind.SetTopUpPolicy
	}
	return nil
}

// CheckReplace returns what is wrong with the field `replace`, or nil.
func CheckReplace(terms Replaceable) error {
	if terms.GetMerge() && terms.GetReplace() {
		return errors.New("cannot be sent together with merge: merge keeps what you leave out, and replace removes it")
	}
	return nil
}

// CheckRemove returns what is wrong with the field `remove`, or nil.
func CheckRemove(terms Terms) error {
	_, isPolicy := terms.(*ballastv1.SetTopUpPolicy)
	namesOnlyPrice := isPolicy && slices.Equal(terms.GetRemove(), []string{"price"}) // which stays even without a merge
	if len(terms.GetRemove()) > 0 && !terms.GetMerge() && !namesOnlyPrice {
		return errors.New("can be sent only together with merge")
	}
	m := terms.ProtoReflect()
	for _, name := range terms.GetRemove() {
		switch fd := m.Descriptor().Fields().ByName(protoreflect.Name(name)); {
		case fd == nil || !OfField(fd).Has(Removable):
			return fmt.Errorf("%.40q cannot be removed this way: the terms are %s", name, strings.Join(removable(m.Descriptor()), ", "))
		case m.Has(fd):
			return fmt.Errorf("%s is given too: either give it or remove it", name)
		}
	}
	return nil
}

// RemovesPrice reports whether a request removes the price of a top-up policy.
func RemovesPrice(p *ballastv1.SetTopUpPolicy) bool { return slices.Contains(p.GetRemove(), "price") }

// CheckOffer returns an error if a policy that was read would sell another amount at its old price.
func CheckOffer(p *ballastv1.SetTopUpPolicy) error {
	read := p.GetAsRead()
	hasOldPrice := read != nil && p.GetPrice() == read.GetPrice() && strings.EqualFold(p.GetCurrency(), read.GetCurrency())
	if !hasOldPrice || p.GetAmount() == 0 || p.GetAmount() == read.GetAmount() {
		return nil
	}
	return errors.New("the amount has changed since the policy was read, but its price has not: " +
		"send the price of the new amount. To sell that amount at the old price, leave out as_read")
}

func removable(d protoreflect.MessageDescriptor) (names []string) {
	for i := range d.Fields().Len() {
		if fd := d.Fields().Get(i); OfField(fd).Has(Removable) {
			names = append(names, string(fd.Name()))
		}
	}
	return names
}

// Keeps reports whether a request merges, and neither gives nor removes the term in a field.
func Keeps(terms Terms, field protoreflect.Name) bool {
	m := terms.ProtoReflect()
	return terms.GetMerge() && !m.Has(m.Descriptor().Fields().ByName(field)) && !slices.Contains(terms.GetRemove(), string(field))
}

// AllowanceAsSent returns an allowance that was read in the form in which it is set. A read of one
// that is off has its last terms, with their start. Any other is returned as it is.
func AllowanceAsSent(p *ballastv1.SetAllowance) *ballastv1.SetAllowance {
	wasRead := p.GetAmount() > 0 && p.GetEvery() != "" && p.GetFrom() != "" && p.Priority != nil && !p.GetNow() && !p.GetMerge()
	if !p.GetOff() || !wasRead || p.GetOpeningBalance() {
		return p
	}
	return &ballastv1.SetAllowance{Account: p.GetAccount(), Name: p.Name, Off: true, Prorate: p.Prorate}
}

// EndsObstacle reports whether a request ends something that holds top-ups back. It then needs no
// terms.
func EndsObstacle(p *ballastv1.SetTopUpPolicy) bool {
	return p.GetResume() || p.GetRetryCard() || p.GetCollectDebt()
}

// PolicyAsSent is AllowanceAsSent for a top-up policy. A read names its source even if that is the
// ledger's own account.
func PolicyAsSent(p *ballastv1.SetTopUpPolicy) *ballastv1.SetTopUpPolicy {
	source := p.GetSourceAccount()
	switch wasRead := p.GetThreshold() > 0 && source != "" && !EndsObstacle(p) && !p.GetMerge(); {
	case p.GetOff() && wasRead:
		return &ballastv1.SetTopUpPolicy{Account: p.GetAccount(), Off: true}
	case !strings.HasPrefix(source, "@") || !strings.HasSuffix(source, "/credits"):
		return p
	}
	p = proto.CloneOf(p)
	p.SourceAccount = ""
	if p.GetMerge() {
		p.Remove = append(p.Remove, "source_account")
	}
	return p
}
