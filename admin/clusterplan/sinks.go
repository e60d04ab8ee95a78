package clusterplan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Succession says that the sinks of one kind pass from a section's certificate to another owner.
type Succession struct {
	Kind, To string
}

// takes reports whether a sink has a section's name, or that of a successor, as its owner.
func (s Succession) takes(sink *ballastv1.Sink) bool {
	kind, _ := workerkind.OfRecord(sink.GetName())
	ofSection := regexp.MustCompile(`^` + regexp.QuoteMeta(workerkind.Of(kind).Service) + `(-\d+)?$`)
	return kind == s.Kind && sink.GetOwner() != s.To && ofSection.MatchString(sink.GetOwner())
}

// successions returns the owners that the planned sinks must have. They hold for every run, because
// a restore can bring an earlier owner back.
func (w *writer) successions(workers Workers) (all []Succession) {
	if w.HostCertificates {
		return toRole(workers)
	}
	for _, k := range workerkind.Kinds {
		if name := w.successor(k.Role, k.Service).Name; k.HasPosition && name != k.Service {
			all = append(all, Succession{k.Name, name})
		}
	}
	return all
}

// HandOver gives sinks their new owner. It keeps a sink's position and its lease, so no event is
// lost, and only one process sends.
func HandOver(ctx context.Context, c *client.Client, s Succession, say func(string)) error {
	list, err := c.Sinks(ctx, "")
	for _, sink := range list.GetSinks() {
		if !s.takes(sink) {
			continue
		}
		sink.Owner = s.To
		answer, err := c.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: sink})
		if status, ok := errors.AsType[*client.StatusError](err); ok && status.Reason == ballastv1.Reason_REASON_WORKERS_WAIT {
			sink.Holder = "" // the cluster was restored, and the holder is one of the old cluster
			answer, err = c.SaveSink(ctx, &ballastv1.SaveSinkRequest{Sink: sink})
		}
		if err != nil {
			return err
		}
		if !answer.GetSaved() { // the sink's process has saved it meanwhile
			return HandOver(ctx, c, s, say)
		}
		say(fmt.Sprintf("the sink %s belongs to %s now", sink.GetName(), s.To))
	}
	return err
}

// toRole returns the successions that give these workers' sinks to the role worker.
func toRole(workers Workers) (all []Succession) {
	for _, k := range workerkind.Kinds {
		if _, planned := workers[k.Service]; planned && k.HasPosition {
			all = append(all, Succession{k.Name, tlsauth.WorkersOwner})
		}
	}
	return all
}

// afterRaise does the next step from the sections' certificates to the hosts' certificates, and
// reports whether the hosts must get their folders again. The old certificates are withdrawn only
// in a second step, so that each running sink can save its position.
func (f *Former) afterRaise(ctx context.Context) (changed bool, err error) {
	for _, s := range toRole(f.workers) {
		if err := HandOver(ctx, f.client, s, f.Say); err != nil {
			return false, err
		}
	}
	issued := slices.Concat(slices.Collect(maps.Values(f.plan.Issued))...)
	if f.plan.HostCertificates && !slices.ContainsFunc(issued, func(id string) bool { return IsOfSection(id) && !in(f.plan.Retired...)(id) }) {
		return false, nil
	}
	o := Options{Out: f.Dir, Now: f.Now}
	plan, err := Write(o)
	if err != nil {
		return false, err
	}
	switch {
	case !plan.HostCertificates && !plan.HasAuthority:
		f.Say(NoAuthorityForHosts)
		return false, nil
	case !plan.HostCertificates:
		o.HostCertificates = true
	case len(plan.OfSections) > 0:
		o.Retire = plan.OfSections
	default:
		return false, nil
	}
	_, err = Write(o)
	return len(plan.OfSections) > 0, err
}

// NoAuthorityForHosts is the warning for a plan that cannot issue the hosts' certificates.
const NoAuthorityForHosts = "warning: the workers keep a certificate for each section. To give each host one certificate, " +
	"put the folder named authority back into the plan, and repeat this command"
