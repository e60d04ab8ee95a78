package workercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/webhook"
)

// NewSinkCommand returns "ballast sink" with its verbs.
func NewSinkCommand(a *cli.App) *cobra.Command {
	return cli.Noun("sink", "Send entries to PostgreSQL, Kafka or NATS, or as webhooks", newSinkPostgresCommand(a), newSinkWebhookCommand(a),
		newSinkKafkaCommand(a), newSinkNATSCommand(a), newSinkListCommand(a), newSinkFailedCommand(a), newSinkResendCommand(a),
		newSinkDiscardCommand(a), newSinkSetCommand(a), newSinkDeleteCommand(a))
}

// sinkView is a webhook sink in JSON.
type sinkView struct {
	Name     string `json:"name"`
	Position uint64 `json:"position"`
	Behind   uint64 `json:"behind"`
	Failed   int    `json:"failed"`
	Holder   string `json:"holder"`
	Owner    string `json:"owner"`
}

func newSinkListCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the webhook, Kafka and NATS sinks and their positions", Example: "  ballast sink list", Args: cli.Args(),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, _ []string) error {
		all, err := c.Sinks(ctx, "")
		if err != nil {
			return cli.OperatorError(err)
		}
		g := &render.Grid{Columns: []render.Column{
			{Name: "name"},
			{Name: "position", Right: true},
			{Name: "behind", Right: true},
			{Name: "failed", Right: true},
			{Name: "holder", Drop: 2},
			{Name: "owner", Drop: 1},
		}}
		list := []sinkView{}
		for _, s := range all.GetSinks() {
			holder := workerkind.HolderName(s.GetHolder())
			v := sinkView{s.GetName(), s.GetPosition(), all.GetNewestSequence() - s.GetPosition(), len(s.GetFailed()), holder, s.GetOwner()}
			list = append(list, v)
			g.Add(v.Name, fmt.Sprint(v.Position), fmt.Sprint(v.Behind), fmt.Sprint(v.Failed), v.Holder, v.Owner)
		}
		return a.Write(g, map[string]any{"sinks": list})
	})
	return cmd
}

// failedEventView is a failed event in JSON. If its entry has expired, it has no id, time, kind or
// accounts.
type failedEventView struct {
	Sequence uint64   `json:"sequence"`
	ID       string   `json:"id,omitempty"`
	Time     string   `json:"time,omitempty"`
	Kind     string   `json:"kind,omitempty"`
	Accounts []string `json:"accounts,omitempty"`
	Status   uint32   `json:"status"`
	State    string   `json:"state"`
}

func viewFailedEvent(ctx context.Context, c *client.Client, f *ballastv1.FailedEvent) (failedEventView, error) {
	v := failedEventView{Sequence: f.GetSequence(), Status: f.GetStatus(), State: "failed"}
	entry, err := c.Entry(ctx, v.Sequence)
	switch {
	case errors.Is(err, client.ErrExpired):
		v.State = "expired"
		return v, nil
	case err != nil:
		return v, err
	case f.GetResend():
		v.State = "resending"
	}
	v.ID = workers.EventID(entry)
	v.Time = timetext.Format(entry.GetLogTime())
	v.Kind = opinfo.KindName(entry.GetKind())
	v.Accounts = webhook.Accounts(entry)
	return v, nil
}

func newSinkFailedCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "failed NAME",
		Short:   "List the events that a webhook sink has given up",
		Example: "  ballast sink failed mail",
		Args:    cli.Args("NAME"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		parts, err := sinkParts(ctx, c, args[0])
		if err != nil {
			return err
		}
		g := &render.Grid{Columns: []render.Column{
			{Name: "sequence", Right: true},
			{Name: "id", Wide: true},
			{Name: "time", Time: true, Drop: 1},
			{Name: "kind"},
			{Name: "accounts"},
			{Name: "status", Right: true},
			{Name: "state"},
		}}
		list := []failedEventView{}
		for _, f := range failedEvents(parts) {
			v, err := viewFailedEvent(ctx, c, f)
			if err != nil {
				return err
			}
			list = append(list, v)
			g.Add(fmt.Sprint(v.Sequence), v.ID, v.Time, v.Kind, strings.Join(v.Accounts, " "), fmt.Sprint(v.Status), v.State)
		}
		return a.Write(g, map[string]any{"failed": list})
	})
	return cmd
}

func newSinkResendCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "resend NAME",
		Short:   "Have a webhook sink send failed events again",
		Long:    "Have a running webhook sink try failed events once more. Those that are rejected again stay in ballast sink failed.",
		Example: "  ballast sink resend mail --all\n  ballast sink resend mail --entry 4711",
	}
	return failedEventsCommand(a, cmd, "Marked %s to be sent again.", func(s *ballastv1.Sink, chosen []*ballastv1.FailedEvent) {
		for _, f := range chosen {
			f.Resend = true
		}
	})
}

func newSinkDiscardCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "discard NAME",
		Short:   "Forget failed events without sending them",
		Example: "  ballast sink discard mail --entry 4711",
	}
	return failedEventsCommand(a, cmd, "Discarded %s.", func(s *ballastv1.Sink, chosen []*ballastv1.FailedEvent) {
		s.Failed = slices.DeleteFunc(s.Failed, func(f *ballastv1.FailedEvent) bool { return slices.Contains(chosen, f) })
	})
}

// failedEventsCommand completes a command that changes some or all failed events of a sink.
func failedEventsCommand(
	a *cli.App, cmd *cobra.Command, done string, change func(*ballastv1.Sink, []*ballastv1.FailedEvent),
) *cobra.Command {
	var all bool
	var entries []string
	cmd.Args = cli.Args("NAME")
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		if all == (len(entries) > 0) {
			return cli.Usagef("Give either --entry or --all. ballast sink failed %s lists the events", args[0])
		}
		choose := func(failed []*ballastv1.FailedEvent) []*ballastv1.FailedEvent {
			return slices.DeleteFunc(slices.Clone(failed), func(f *ballastv1.FailedEvent) bool {
				return !all && !slices.Contains(entries, strconv.FormatUint(f.GetSequence(), 10))
			})
		}
		parts, err := sinkParts(ctx, c, args[0])
		if err != nil {
			return err
		}
		count := len(choose(failedEvents(parts)))
		if count < len(slices.Compact(slices.Sorted(slices.Values(entries)))) {
			return fmt.Errorf("nothing was changed: --entry names an event that is not listed as failed (see: ballast sink failed %s)", args[0])
		}
		for _, part := range parts {
			if err := changeSink(ctx, c, part.GetName(), func(s *ballastv1.Sink) { change(s, choose(s.GetFailed())) }); err != nil {
				return err
			}
		}
		a.Note(done, eventCount(count))
		return nil
	})
	cmd.Flags().StringSliceVar(&entries, "entry", nil, "the event with this sequence `number`; can be repeated")
	cmd.Flags().BoolVar(&all, "all", false, "all failed events")
	return cmd
}

func newSinkSetCommand(a *cli.App) *cobra.Command {
	var after uint64
	var owner string
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Change the position or the owner of a sink",
		Long: "Change the position or the owner of a sink. An earlier position sends events again, with their old ids. " +
			"A later one skips events. A running sink follows within seconds.",
		Example: "  ballast sink set mail --after 4000\n  ballast sink set kafka/events --owner token:events-2",
		Args:    cli.Args("NAME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		moves := cmd.Flags().Changed("after")
		if !moves && owner == "" {
			return cli.Usagef("Give --after or --owner")
		}
		parts, err := sinkParts(ctx, c, args[0])
		if err != nil {
			return err
		}
		for _, part := range parts {
			if moves && parts[0].GetPosition() < after && after < part.GetPosition() {
				moves = false // skipping renewals must not repeat urgent events
				a.Note("%s stays at entry %d. To repeat its events, run ballast sink set %[1]s --after %[3]d.",
					part.GetName(), part.GetPosition(), after)
			}
			var was uint64
			err := changeSink(ctx, c, part.GetName(), func(s *ballastv1.Sink) {
				was = s.GetPosition()
				s.Owner = owner
				if moves {
					s.Position, s.Holder = after, "" // the holder notices that, and starts again from here
					s.Destination = nil
				}
			})
			if err != nil {
				return err
			}
			if moves {
				a.Note("%s continues after entry %d. It was at entry %d.", part.GetName(), after, was)
			}
			if owner != "" {
				a.Note("%s belongs to %s.", part.GetName(), owner)
			}
		}
		return nil
	})
	cmd.Flags().Uint64Var(&after, "after", 0, "continue after this `entry`")
	cmd.Flags().StringVar(&owner, "owner", "", "`name` of a certificate, token:NAME or role:worker; needs an operator")
	return cmd
}

func newSinkDeleteCommand(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete NAME",
		Short:   "Forget a sink and its position",
		Long:    "Forget a sink and its position. Stop its processes first. If it has failed events, resend or discard them first.",
		Example: "  ballast sink delete mail",
		Args:    cli.Args("NAME"),
	}
	cmd.RunE = a.WithTimeout(func(ctx context.Context, c *client.Client, args []string) error {
		parts, err := sinkParts(ctx, c, args[0])
		if err != nil {
			return err
		}
		if n := len(failedEvents(parts)); n > 0 {
			return fmt.Errorf("%s has given up on delivering %s: resend or discard them first (ballast sink failed %[1]s)", args[0], eventCount(n))
		}
		for _, s := range slices.Backward(parts) { // so that the command can be repeated
			if err := c.Operator().DeleteSink(ctx, s.GetName()); err != nil {
				return cli.OperatorError(err)
			}
			a.Note("%s is deleted. It was at entry %d.", s.GetName(), s.GetPosition())
		}
		return nil
	})
	return cmd
}

func eventCount(n int) string {
	if n == 1 {
		return "1 event"
	}
	return fmt.Sprintf("%d events", n)
}

func sinkNamed(ctx context.Context, c *client.Client, name string) (*ballastv1.Sink, error) {
	found, err := c.Sinks(ctx, name)
	if err != nil {
		return nil, cli.OperatorError(err)
	}
	if name == "" || len(found.GetSinks()) == 0 {
		return nil, fmt.Errorf("there is no sink %q: ballast sink list shows the sinks", name)
	}
	return found.GetSinks()[0], nil
}

// sinkParts returns a sink, followed by the second sink of --separate-renewals if it has one.
func sinkParts(ctx context.Context, c *client.Client, name string) ([]*ballastv1.Sink, error) {
	s, err := sinkNamed(ctx, c, name)
	if err != nil {
		return nil, err
	}
	urgent, err := c.Sinks(ctx, name+workerkind.UrgentSuffix)
	return append([]*ballastv1.Sink{s}, urgent.GetSinks()...), cli.OperatorError(err)
}

func failedEvents(parts []*ballastv1.Sink) (failed []*ballastv1.FailedEvent) {
	for _, s := range parts {
		failed = append(failed, s.GetFailed()...)
	}
	slices.SortFunc(failed, func(a, b *ballastv1.FailedEvent) int { return cmp.Compare(a.GetSequence(), b.GetSequence()) })
	return failed
}

// changeSink reads a sink, changes it and saves it. It starts again if the running sink has saved
// meanwhile.
func changeSink(ctx context.Context, c *client.Client, name string, change func(*ballastv1.Sink)) error {
	for {
		s, err := sinkNamed(ctx, c, name)
		if err != nil {
			return err
		}
		change(s)
		if answer, err := c.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: s}); err != nil || answer.GetSaved() {
			return cli.OperatorError(err)
		}
	}
}
