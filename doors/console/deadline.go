package console

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// answerTime limits how long a page may take to get its data.
	answerTime = 10 * time.Second
	// searchPageTime is the limit for the parts of a page that may read all of a customer's
	// history. Proxies usually wait for a minute.
	searchPageTime = 45 * time.Second
	// reportTime is the limit for the books, rankings and downloads, which read a whole ledger.
	reportTime = 5 * time.Minute
	// leaderCheckPause is the pause between two questions to the leader during a long read.
	leaderCheckPause = time.Second
)

// errNoLeader is why allowWithLeader has ended a page's reads.
var errNoLeader = errors.New("no leader answers")

// allow gives the following reads a time limit. Call the result when they are done.
func (v *pageRequest) allow(limit time.Duration) (done func()) {
	// This fails only if the connection is closed, and then so does the answer.
	_ = http.NewResponseController(v.w).SetWriteDeadline(time.Now().Add(2 * limit))
	v.ctx, done = context.WithTimeout(v.r.Context(), limit)
	return done
}

// allowWithLeader is allow for long reads that need a leader. It ends them once no leader has
// answered for answerTime, because they would otherwise retry until their limit.
func (v *pageRequest) allowWithLeader(limit time.Duration) (done func()) {
	release := v.allow(limit)
	ctx, cancel := context.WithCancelCause(v.ctx)
	v.ctx = ctx
	var watching panics.Group
	watching.Go(func() {
		for wait.For(ctx, leaderCheckPause) == nil {
			if !v.leaderAnswers(ctx) {
				cancel(errNoLeader)
			}
		}
	})
	return func() {
		release()
		watching.Wait()
	}
}

// leaderAnswers reports false if the client has given up. A refusal is an answer.
func (v *pageRequest) leaderAnswers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	_, err := v.client.CommittedIndex(ctx)
	return !errors.Is(err, client.ErrUnavailable)
}

// causeOf returns errNoLeader if that has ended the reads, and otherwise their error.
func (v *pageRequest) causeOf(err error) error {
	if errors.Is(context.Cause(v.ctx), errNoLeader) {
		return errNoLeader
	}
	return err
}

// allowSearch gives the following reads searchPageTime. Call the result when they are done.
func (v *pageRequest) allowSearch() (done func()) {
	if v.fresh || v.token != "" { // a member without a leader cannot check a token
		return v.allowWithLeader(searchPageTime)
	}
	return v.allow(searchPageTime)
}

// asReport gives a page reportTime.
func asReport(answer func(*pageRequest) error) func(*pageRequest) error {
	return func(v *pageRequest) error {
		defer v.allowWithLeader(reportTime)()
		return answer(v)
	}
}
