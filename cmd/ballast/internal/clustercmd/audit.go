package clustercmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/views/doctor"
)

// auditView is one operator action in JSON.
type auditView struct {
	Time    string `json:"time"`
	Member  string `json:"member"`
	By      string `json:"by"`
	From    string `json:"from"`
	Call    string `json:"call"`
	Request string `json:"request"`
	Outcome string `json:"outcome"`
	Error   string `json:"error"`

	at int64
}

// NewAuditCommand returns "ballast audit".
func NewAuditCommand(a *cli.App) *cobra.Command {
	limit := 100
	cmd := &cobra.Command{
		Use:     "audit",
		Short:   "Show what operators did",
		Long:    "Show what operators did, newest first: when, who, and the outcome. -o wide adds on which member and from where.",
		Example: "  ballast audit --limit 20\n  ballast audit -o json",
		Args:    cli.Args(),
	}
	cmd.Flags().IntVar(&limit, "limit", limit, "at most this many actions")
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		if limit < 1 {
			return cli.Usagef("--limit %d: it must be 1 or more", limit)
		}
		list := []auditView{}
		answered := false
		var last error
		for _, m := range c.Operator().StatusOfAll(ctx) {
			if m.Err != nil {
				last = m.Err
				a.Note("%s does not answer, so its actions are missing here: %s", m.Endpoint, cli.InWords(m.Err))
				continue
			}
			if doctor.Starts(m.Status) {
				last = fmt.Errorf("%s %s", m.Status.GetName(), m.Status.GetState())
				a.Note("%s has not started, so its actions are missing here", m.Status.GetName())
				continue
			}
			entries, err := c.Operator().Audit(ctx, m.Endpoint, min(limit, math.MaxInt32)+1) // one more shows whether there are more
			if err != nil {
				return cli.OperatorError(err)
			}
			answered = true
			for _, e := range entries {
				list = append(list, auditView{
					timetext.Format(e.GetTime()), m.Status.GetName(), e.GetBy(), e.GetFrom(), e.GetCall(), e.GetRequest(), e.GetOutcome(),
					e.GetError(), e.GetTime(),
				})
			}
		}
		if !answered && last != nil {
			return cli.OperatorError(last)
		}
		slices.SortStableFunc(list, func(a, b auditView) int { return cmp.Compare(b.at, a.at) })
		more := len(list) > limit
		list = list[:min(len(list), limit)]
		g := &render.Grid{Columns: []render.Column{
			{Name: "time", Time: true},
			{Name: "member", Drop: 3},
			{Name: "by"},
			{Name: "from", Drop: 1},
			{Name: "call"},
			{Name: "outcome"},
			{Name: "request", Shorten: true},
			{Name: "error", Drop: 2},
		}}
		for _, v := range list {
			if a.Format == render.Table && !a.Wide {
				v.Request = subjectOf(v.Request)
			}
			g.Add(v.Time, v.Member, v.By, v.From, v.Call, v.Outcome, v.Request, v.Error)
		}
		if err := a.Write(g, map[string]any{"actions": list, "more": more}); err != nil || !more {
			return err
		}
		a.Note("There are older actions. To see them, raise --limit.")
		return nil
	})
	return cmd
}

// subjectOf returns the name of the token or member that a request in JSON is about. If there is
// none, it returns the request without braces and quotes.
func subjectOf(request string) string {
	var subject struct{ Name string }
	if err := json.Unmarshal([]byte(request), &subject); err == nil && subject.Name != "" {
		return subject.Name
	}
	return strings.NewReplacer("{", "", "}", "", `"`, "").Replace(request)
}
