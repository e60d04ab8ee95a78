package clustercmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/views/doctor"
)

// evidence returns what the doctor can learn from the members' answers.
func (v *statusView) evidence(callers doctor.Callers) *doctor.Evidence {
	e := v.survey.Evidence(time.Now(), callers)
	e.NeedsTLS, e.NoAddresses = v.needsTLS, v.noAddresses
	return e
}

// diagnose sets the conditions and the problems.
func (v *statusView) diagnose(callers doctor.Callers) {
	v.Conditions, v.Problems = append([]conditions.Condition{}, doctor.Glance(v.evidence(callers))...), []string{}
	for _, c := range v.Conditions {
		// Drift is usually intended, and scripts may wait until no problem is left.
		if c.Severity >= conditions.Warning && !conditions.Drift.Is(c) || conditions.Starting.Is(c) || conditions.NotAMember.Is(c) {
			v.Problems = append(v.Problems, sentences(c))
		}
	}
	v.Problems = append(v.Problems, v.hints...)
}

// sentences words a condition for the status. It begins with the affected member, or else with the
// condition's name, such as "No majority".
func sentences(c conditions.Condition) string {
	subject := c.Member
	if subject == "" && c.Check != "" {
		subject = strings.ToUpper(c.Check[:1]) + strings.ReplaceAll(c.Check[1:], "-", " ")
	}
	text := fmt.Sprintf("%s: %s. What to do: %s; %s.", subject, strings.TrimSuffix(c.What, "."), c.Do, c.DoNot)
	if c.Page != "" {
		text += " See " + c.Page + "."
	}
	return text
}

// writeConditions shows the conditions, the worst first. The summary has already said which members
// catch up or stop.
func (v *statusView) writeConditions(a *cli.App) {
	for _, c := range v.Conditions {
		if !conditions.CatchingUp.Is(c) && !conditions.Stopping.Is(c) {
			a.Note("%s", cli.Paint(a.Err, c.Severity, sentences(c)))
		}
	}
	for _, hint := range v.hints {
		a.Note("%s", cli.Paint(a.Err, conditions.Warning, hint))
	}
}

// twoHistories reports whether the members that answer do not share one history.
func (v *statusView) twoHistories() bool {
	return slices.ContainsFunc(v.survey.Members, v.survey.LeftBehind) || slices.ContainsFunc(v.Conditions, conditions.Disputed.Is)
}
