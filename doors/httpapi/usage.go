package httpapi

import (
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/callers"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// periodRoute returns a route that adds up an account's entries. A query cannot nest, so the fields
// of the period stand beside those of the request.
func periodRoute(path, rpc, name, summary string) route {
	r := read(path, rpc, name, summary)
	r.input = append(fieldsOf(r.request.Fields().ByName("period").Message()), fieldsOf(r.request, "account", "period")...)
	return r
}

// readWithPeriod reads the request of a periodRoute, and takes a place for its answer.
func (c *call) readWithPeriod(request proto.Message, period *ballastv1.Period) (release func(), err error) {
	r := &reader{}
	if err := c.readPath(r, request.ProtoReflect()); err != nil {
		return nil, err
	}
	if err := c.readQuery(r, all(period.ProtoReflect()), all(request.ProtoReflect(), "account", "period")); err != nil {
		return nil, err
	}
	if release, err = c.places.usage.Take(c.r.Context(), c.token); err != nil {
		return nil, callers.ErrFull
	}
	return release, nil
}

func (c *call) usage() (any, error) {
	request, period := &ballastv1.GetUsageRequest{}, &ballastv1.Period{}
	release, err := c.readWithPeriod(request, period)
	if err != nil {
		return nil, err
	}
	defer release()
	usage, err := c.client.Usage(c.r.Context(), request.GetAccount(), period, freshness(request.GetConsistency())...)
	if err != nil {
		return nil, err
	}
	return nil, c.send(c.writer().message(usage.ProtoReflect(), &usage.GetHead().Scale))
}

func (c *call) spenders() (any, error) {
	request, answer := &ballastv1.ListSpendersRequest{Period: &ballastv1.Period{}}, &ballastv1.ListSpendersResponse{}
	release, err := c.readWithPeriod(request, request.GetPeriod())
	if err != nil {
		return nil, err
	}
	defer release()
	if err := c.client.Read(c.r.Context(), ballastv1.SpenderService_ListSpenders_FullMethodName, request, answer); err != nil {
		return nil, err
	}
	return render(answer.ProtoReflect()), nil
}

func (c *call) referenceTotal() (any, error) {
	request, period := &ballastv1.GetReferenceTotalRequest{}, &ballastv1.Period{}
	release, err := c.readWithPeriod(request, period)
	if err != nil {
		return nil, err
	}
	defer release()
	options := freshness(request.GetConsistency())
	answer, err := c.client.ReferenceTotal(c.r.Context(), request.GetAccount(), request.GetReference(), period, options...)
	if err != nil {
		return nil, err
	}
	return c.writer().message(answer.ProtoReflect(), &answer.GetHead().Scale), nil
}

func (c *call) referenceTotals() (any, error) {
	request, period := &ballastv1.ListReferenceTotalsRequest{}, &ballastv1.Period{}
	release, err := c.readWithPeriod(request, period)
	if err != nil {
		return nil, err
	}
	defer release()
	options := append(freshness(request.GetConsistency()), client.WithPageSize(request.GetPageSize()))
	answer, err := c.client.ReferenceTotalsPage(c.r.Context(), request.GetAccount(), period, request.GetPageToken(), options...)
	if err != nil {
		return nil, err
	}
	return c.writer().message(answer.ProtoReflect(), &answer.GetHead().Scale), nil
}
