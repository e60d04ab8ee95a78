package main

import (
	"context"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// obstacleWords completes the sentence "The account gets no top-up ...".
var obstacleWords = map[ballastv1.TopUpObstacle]string{
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:    "until its next charge",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN:    "while it is frozen",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:   "until the amount fits below its ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:  "until the back-off after a decline has ended",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP: "until --count has room",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:   "until --sum has room",
}

// obstacleName returns an obstacle as HTTP names it, or "" if there is none.
func obstacleName(o ballastv1.TopUpObstacle) string {
	if o == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(o.String(), "TOP_UP_OBSTACLE_"))
}

// tellObstacle says so if an account's policy is paused or held back. If that cannot be read, the
// command has still succeeded.
func tellObstacle(ctx context.Context, a *cli.App, c *client.Client, account string) {
	if a.Format != render.Table {
		return
	}
	r, _ := c.GetTopUpPolicy(ctx, account)
	if r.GetPaused() {
		a.Note("The top-up policy of %q is paused, because a payment was taken back. To charge the card again: ballast topup policy %s --resume",
			account, cli.ShellWord(account))
	} else if words, ok := obstacleWords[r.GetHeldBack()]; ok {
		a.Note("Account %q is below its threshold, but gets no top-up %s.", account, words)
	}
}

// tellPause says so if the operation that has just taken effect took back a top-up.
func tellPause(ctx context.Context, a *cli.App, c *client.Client, op *ballastv1.Operation) {
	if a.Format != render.Table {
		return
	}
	if op.GetReverse() != nil {
		if e, _ := c.Entry(ctx, op.GetReverse().GetSequence()); e.GetTopUp() != nil {
			tellObstacle(ctx, a, c, e.GetCreditAccount())
		}
	} else if g, _ := c.GetGrant(ctx, grantOf(op)); g.GetOrigin() == ballastv1.GrantOrigin_GRANT_ORIGIN_TOP_UP {
		tellObstacle(ctx, a, c, g.GetAccount())
	}
}
