package httpapi

import (
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// statementFilters are the fields that select entries of a statement.
var statementFilters = fieldsOf((&ballastv1.FilterStatementRequest{}).ProtoReflect().Descriptor(), "statement")

// statementRoute returns the route that reads a statement. The wire has one call with filters and
// one without.
func statementRoute(path, name, summary string) route {
	r := read(path, "MoneyService.GetStatement", name, summary)
	plain := r.input
	r.input = slices.Concat(plain, statementFilters)
	return r.servedBy(func(c *call) (any, error) { return c.statement(plain) })
}

func (c *call) statement(plain []protoreflect.FieldDescriptor) (any, error) {
	request := &ballastv1.GetStatementRequest{}
	filter, r := &ballastv1.FilterStatementRequest{Statement: request}, &reader{}
	if err := c.readPath(r, request.ProtoReflect()); err != nil {
		return nil, err
	}
	if err := c.readQuery(r, target{request.ProtoReflect(), plain}, target{filter.ProtoReflect(), statementFilters}); err != nil {
		return nil, err
	}
	page, err := c.statementPage(filter)
	if err != nil {
		return nil, err
	}
	return c.writer().message(page.ProtoReflect(), nil), nil
}

func (c *call) statementPage(filter *ballastv1.FilterStatementRequest) (*ballastv1.GetStatementResponse, error) {
	r := filter.GetStatement()
	if filter.GetCode() == "" && filter.GetReference() == "" && len(filter.GetKinds()) == 0 && !filter.GetIncoming() {
		page := &ballastv1.GetStatementResponse{}
		return page, c.client.Read(c.r.Context(), ballastv1.MoneyService_GetStatement_FullMethodName, r, page)
	}
	stretch := client.Stretch{
		After: r.GetAfterSequence(), Before: r.GetBeforeSequence(), From: time.Unix(0, r.GetFromTime()), Until: time.Unix(0, r.GetUntilTime()),
		Forward: r.GetForward(), Code: filter.GetCode(), Reference: filter.GetReference(), Incoming: filter.GetIncoming(),
		InheritedReference: filter.GetInheritedReference(),
	}
	if len(filter.GetKinds()) > 0 {
		stretch.Kinds = new(client.Kinds(filter.GetKinds()))
	}
	options := append(freshness(r.GetConsistency()), client.WithPageSize(r.GetPageSize()))
	return c.client.StatementPage(c.r.Context(), r.GetAccount(), stretch, options...)
}
