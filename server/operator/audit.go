package operator

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/audit"
	"github.com/ballastdb/ballast/server/outcome"
)

// defaultAudit is how many actions are returned if the request does not say.
const defaultAudit = 100

// GetAudit implements ballastv1.OperatorServiceServer.
func (o *Service) GetAudit(_ context.Context, r *ballastv1.GetAuditRequest) (*ballastv1.GetAuditResponse, error) {
	limit := int(r.GetLimit())
	if limit > audit.MaxEntries {
		return nil, outcome.Invalid("limit: want 1 to %d, found %d", audit.MaxEntries, limit)
	}
	limit = cmp.Or(limit, defaultAudit)
	if o.cfg.Audit == nil {
		return &ballastv1.GetAuditResponse{NextPageToken: new("")}, nil
	}
	var before time.Time
	if token := r.GetPageToken(); token != "" {
		nanoseconds, err := strconv.ParseInt(token, 36, 64)
		if err != nil {
			return nil, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(token))
		}
		before = time.Unix(0, nanoseconds)
	}
	list, err := o.cfg.Audit(limit+1, before)
	if err != nil {
		return nil, outcome.Unknown(codes.Internal, "the audit log cannot be read: check the disk", err)
	}
	answer := &ballastv1.GetAuditResponse{NextPageToken: new("")}
	if len(list) > limit {
		list = list[:limit]
		answer.NextPageToken = new(strconv.FormatInt(list[limit-1].Time.UnixNano(), 36))
	}
	for _, e := range list {
		p := &ballastv1.AuditEntry{
			Time: e.Time.UnixNano(), By: e.By, From: e.From, Call: e.Call[strings.LastIndexByte(e.Call, '/')+1:], Request: e.Request,
			Outcome: e.Outcome, Error: e.Error,
		}
		if e.TookMS > 0 {
			p.Took = durationpb.New(time.Duration(e.TookMS * float64(time.Millisecond)))
		}
		answer.Entries = append(answer.Entries, p)
	}
	return answer, nil
}
