package audit

import (
	"context"

	"google.golang.org/grpc/status"
)

// maxDenials is how many denied calls get a line in one hour.
const maxDenials = 1000

// Denied records a call that the caller's role does not allow, if the call would have been audited.
// Each caller gets one line an hour for each kind of call. The line is written in the background,
// because the guard must not wait for the disk.
func (r *Recorder) Denied(ctx context.Context, call string, why error) {
	if rule := r.rules[call]; !rule.Audited() && !rule.Copies {
		return
	}
	if !r.denials.Allow(r.cfg.By(ctx), call, r.cfg.Clock()) {
		return
	}
	e, said := r.entry(ctx, call, ""), status.Convert(why)
	e.Outcome, e.Error = said.Code().String(), said.Message()
	r.cfg.Log.behind.Go(func() { r.report(e, r.cfg.Log.denials.append(e)) })
}
