package rediscmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/csvtext"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/redismove"
)

// shortList is up to how many ids of a list a switch also prints.
const shortList = 5

// idList is a list of payments for an operator to check.
type idList struct {
	ids        []redismove.Doubt
	file       string
	one, many  string
	advice     string
	onlyCounts bool
}

func listsOf(r redismove.Request, answer *redismove.Answer) []idList {
	return []idList{{
		ids: answer.InDoubt, file: "in-doubt.csv", one: "id is in doubt", many: "ids are in doubt", onlyCounts: r.Step != redismove.Switch,
		advice: "Ballast treats such an id as paid. If your records show that its payment was not credited, run its command after the switch. " +
			"Use debit instead of credit for a debit.",
	}, {
		ids: answer.Refused, file: "refused.csv", one: "payment was refused on standby", many: "payments were refused on standby",
		onlyCounts: r.Step != redismove.Switch,
		advice: "Skip a payment that Redis has credited, or that was sent again under another id, such as a generated one. " +
			"For the others, complete the command with the account, amount and reference from your records. Repeat a transaction as a whole.",
	}, {
		ids: answer.OnlyInRedisIDs, file: "only-in-redis.csv", one: "id is only in Redis", many: "ids are only in Redis",
		advice: "Redis has taken such a change after the switch. Book it in Ballast with the account and amount from your records, " +
			"and use debit instead of credit for a debit.",
	}, {
		ids: answer.EarlierDoubts, file: "earlier.csv", one: "id is left from an earlier switch", many: "ids are left from earlier switches",
		onlyCounts: true, advice: "If you have checked that list, there is nothing to do.",
	}}
}

// showLists writes each list to a file in the mover's folder, and prints its length.
func showLists(a *cli.App, out io.Writer, dir string, r redismove.Request, answer *redismove.Answer) {
	for _, list := range listsOf(r, answer) {
		path := filepath.Join(dir, list.file)
		if len(list.ids) == 0 {
			if answer.Error == "" && answer.Compared { // other answers may lack the list
				_ = os.Remove(path) // there is usually none
			}
			continue
		}
		count := render.Count(len(list.ids), list.one, list.many)
		if err := list.save(path, a.Raw); err != nil { // the step itself has succeeded
			cli.Sayf(out, 2, "%s, but the list cannot be saved: %v. To see the list, run the command with -o json.", count, err)
			continue
		}
		cli.Sayf(out, 2, "%s: see %s. %s", count, path, list.advice)
		if list.onlyCounts || len(list.ids) > shortList {
			continue
		}
		for _, d := range list.ids { // a table would shorten the commands on a terminal
			fmt.Fprintf(out, "  %s (%s): %s\n", cli.ShellWord(d.ID), d.Reason, d.Command)
		}
	}
}

func (l idList) save(path string, raw bool) error {
	var text bytes.Buffer
	out := csvtext.NewWriter(&text, raw)
	err := out.Write([]string{"id", "reason", "command"})
	for _, d := range l.ids {
		err = errors.Join(err, out.Write([]string{d.ID, d.Reason, d.Command}))
	}
	if err := errors.Join(err, out.Flush()); err != nil {
		return err
	}
	return durable.ReplaceFile(path, text.Bytes(), 0o600)
}
