package deploy

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"
)

type labels = map[string]string

type podSelector struct {
	MatchLabels      labels `yaml:"matchLabels"`
	MatchExpressions []struct {
		Key, Operator string
		Values        []string
	} `yaml:"matchExpressions"`
}

func (s *podSelector) selects(pod labels) bool {
	for _, e := range s.MatchExpressions {
		if slices.Contains(e.Values, pod[e.Key]) != (e.Operator == "In") {
			return false
		}
	}
	for key, value := range s.MatchLabels {
		if pod[key] != value {
			return false
		}
	}
	return true
}

type ingressRule struct {
	Ports []struct{ Port int }
	From  []struct {
		PodSelector podSelector `yaml:"podSelector"`
	}
}

// admits follows Kubernetes: an empty list matches everything.
func (r *ingressRule) admits(from labels, port int) bool {
	known := len(r.From) == 0
	for _, peer := range r.From {
		known = known || peer.PodSelector.selects(from)
	}
	return known && (len(r.Ports) == 0 || slices.Contains(r.Ports, struct{ Port int }{port}))
}

type networkSpec struct {
	PodSelector podSelector `yaml:"podSelector"`
	Ingress     []ingressRule
	Template    struct{ Metadata struct{ Labels labels } }
}

// network is one namespace with a release: its policies, and its pods' labels by component.
type network struct {
	policies []networkSpec
	pods     map[string]labels
}

func renderNetwork(t *testing.T, values ...string) *network {
	text, err := template(t, slices.Concat(everything, values))
	must(t, err)
	n := &network{pods: map[string]labels{"shop": {"app": "shop"}, "prometheus": {"app": "prometheus"}, "stranger": {"app": "other"}}}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var o struct {
			Kind string
			Spec networkSpec
		}
		if err = decoder.Decode(&o); errors.Is(err, io.EOF) {
			return n
		}
		must(t, err)
		if pod := o.Spec.Template.Metadata.Labels; pod != nil {
			n.pods[pod["app.kubernetes.io/component"]] = pod
		}
		if o.Kind == "NetworkPolicy" {
			n.policies = append(n.policies, o.Spec)
		}
	}
}

// reach returns the pods that can connect to a port of a pod.
func (n *network) reach(to string, port int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.pods)), func(from string) bool {
		isolated, admitted := false, false
		for _, p := range n.policies {
			if p.PodSelector.selects(n.pods[to]) {
				isolated = true
				admitted = admitted || slices.ContainsFunc(p.Ingress, func(r ingressRule) bool { return r.admits(n.pods[from], port) })
			}
		}
		return isolated && !admitted
	})
}

func TestNetworkPolicyAdmitsOnlyThoseNamed(t *testing.T) {
	if n := renderNetwork(t); len(n.policies) > 0 {
		t.Error("an upgrade would change who can connect")
	}
	closed := renderNetwork(t, "networkPolicy.enabled=true")
	named := renderNetwork(t, "networkPolicy.enabled=true", "networkPolicy.callers[0].podSelector.matchLabels.app=shop",
		"networkPolicy.operators[0].podSelector.matchLabels.app=prometheus")
	own := []string{"certificates", "member", "worker-cards", "workers"}
	operators := append([]string{"prometheus"}, own...)
	callers := append([]string{"shop"}, operators...)
	for _, c := range []struct {
		in   *network
		to   string
		port int
		want []string
	}{
		{closed, "member", 7401, own},
		{closed, "member", 7421, own},
		{named, "member", 7411, []string{"member"}},
		{named, "member", 7421, operators},
		{named, "member", 7401, callers},
		{named, "member", 7431, callers},
		{named, "member", 7441, callers},
		{named, "workers", 9187, operators},
		{named, "workers", 9191, operators},
		{named, "worker-cards", 8080, append([]string{"stranger"}, callers...)},
	} {
		if got := c.in.reach(c.to, c.port); !slices.Equal(got, slices.Sorted(slices.Values(c.want))) {
			t.Errorf("port %d of %s is open to %v, want %v", c.port, c.to, got, c.want)
		}
	}
}
