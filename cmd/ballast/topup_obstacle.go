package main

import (
	"context"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

var obstacleWords = map[ballastv1.TopUpObstacle]string{
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:    "until it spends again",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_FROZEN:    "while it is frozen or suspended",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SOURCE:    "while its --source is frozen or suspended",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_CEILING:   "until the amount fits below its ceiling",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT:      "while it owes more than three top-ups would pay",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_GRANTS:    "until it has room for another grant",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_COUNT_CAP: "until --count allows another one",
	ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_SUM_CAP:   "until --sum allows another one",
}

// obstacleInWords completes the sentence "The account gets no top-up ...". It returns "" if the
// policy is paused, after a final decline, or if nothing holds a top-up back.
func obstacleInWords(r *ballastv1.GetTopUpPolicyResponse) string {
	words, next := obstacleWords[r.GetHeldBack()], max(r.GetRestsUntil(), r.GetLooksAt())
	switch backsOff := r.GetHeldBack() == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF; {
	case backsOff && next > r.GetRestsUntil():
		return "until --count and --sum allow another one, and not before " + timetext.Words(next)
	case backsOff && activity.WaitsAfterCardTests(r):
		return "until " + timetext.Words(next) + ", because " + activity.CardTestCause
	case backsOff:
		return "until the back-off after a decline has ended, at " + timetext.Words(next)
	case words != "" && next != 0:
		return words + ", and not before " + timetext.Words(next)
	}
	return words
}

// tellObstacle says so if an account's policy is paused or held back.
func (n *notes) tellObstacle(ctx context.Context, account string) {
	r := after(ctx, n, n.outcome.GetAfter().GetPolicy(), n.c.GetTopUpPolicy, account)
	sayObstacles(ctx, n.c, n.say, r)
	if isStopped(r) {
		n.tellLeasedTopUp(ctx, account)
	}
}

// isStopped reports whether a policy is off or paused.
func isStopped(r *ballastv1.GetTopUpPolicyResponse) bool {
	return r.GetPolicy().GetOff() || r.GetPaused()
}

// tellLeasedTopUp says what a stop means for a top-up that a worker has leased.
func (n *notes) tellLeasedTopUp(ctx context.Context, account string) {
	policy, _ := n.c.GetTopUpPolicy(ctx, account)
	if policy.GetOpenTopUp() == "" {
		return
	}
	t, _ := n.c.GetTopUp(ctx, policy.GetOpenTopUp())
	if t.GetLease() == 0 {
		return
	}
	if n.c.Now().UnixNano() < t.GetLeasedUntil() && !t.GetLookupOnly() {
		n.say("A worker has leased a top-up of %q, and may still charge the card until %s. Later leases only look the charge up.",
			account, timetext.Words(t.GetLeasedUntil()))
	} else {
		n.say("A top-up of %q stays open, because its card may have been charged already. Workers only look that charge up.", account)
	}
}

// sayObstacles names everything that keeps an account's card from being charged, with its remedy.
func sayObstacles(ctx context.Context, c *client.Client, say func(text string, args ...any), r *ballastv1.GetTopUpPolicyResponse) {
	account := r.GetPolicy().GetAccount()
	command := "ballast topup policy " + cli.ShellWord(account)
	switch {
	case r.GetPaused() && !hasTerms(r.GetPolicy()):
		say("Account %q has no top-up policy, but topping it up is %s. A later policy charges no card until you end the pause: %s --resume",
			account, activity.Plain.Pause(r), command)
	case r.GetPaused():
		say("The top-up policy of %q is %s. To end the pause: %s --resume", account, activity.Plain.Pause(r), command)
	}
	if r.GetFinalDecline() {
		retry := "To try this one again: " + command + " --retry-card"
		if version, err := cli.VersionInForce(ctx, c); err == nil && version < feature.FinalDeclinesStay {
			retry = "Until the cluster has version 14, --resume tries this one again."
		}
		say("The card of %q has had a final decline, and is not tried again. Set another card with --payment. %s", account, retry)
	}
	if words := obstacleInWords(r); words != "" {
		say("Account %q is below its threshold, but gets no top-up %s.%s", account, words, obstacleRemedy(r, r.GetHeldBack(), command))
	}
	for _, obstacle := range activity.FurtherObstacles(r) {
		say("Account %q gets no top-up %s.%s", account, obstacleWords[obstacle], obstacleRemedy(r, obstacle, command))
	}
}

// obstacleRemedy says what staff can do about an obstacle whose words do not imply a remedy.
func obstacleRemedy(r *ballastv1.GetTopUpPolicyResponse, obstacle ballastv1.TopUpObstacle, command string) string {
	switch {
	case obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_DEBT:
		return " If a charge was wrong, refund it. Otherwise have the customer pay, or let her card pay the debt: " + command + " --collect-debt"
	case obstacle == ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF && activity.WaitsAfterCardTests(r):
		return " Another card does not end this wait. If you trust this customer, run: " + command + " --resume"
	}
	return ""
}
