package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type podTemplate struct {
	Metadata struct{ Labels, Annotations map[string]string }
	Spec     struct {
		NodeSelector map[string]string `yaml:"nodeSelector"`
		Tolerations  []struct{ Key string }
		Containers   []struct {
			Resources struct{ Limits map[string]string }
		}
	}
}

// podsOf returns the templates of all pods of an upgrade, by component.
func podsOf(t *testing.T, values []string) map[string]podTemplate {
	t.Helper()
	text, err := template(t, values, "--is-upgrade")
	must(t, err)
	pods := map[string]podTemplate{}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var o struct {
			Spec struct {
				Template    *podTemplate
				JobTemplate struct {
					Spec struct{ Template *podTemplate }
				} `yaml:"jobTemplate"`
			}
		}
		if err = decoder.Decode(&o); errors.Is(err, io.EOF) {
			return pods
		}
		must(t, err)
		for _, pod := range []*podTemplate{o.Spec.Template, o.Spec.JobTemplate.Spec.Template} {
			if pod != nil {
				pods[pod.Metadata.Labels["app.kubernetes.io/component"]] = *pod
			}
		}
	}
}

func TestEveryPodCanBePlacedAndSized(t *testing.T) {
	pods := podsOf(t, slices.Concat(everything, []string{
		"tolerations[0].key=members", "resources.limits.cpu=8000m", "sinks.mail.resources.limits.cpu=200m",
		"otherPods.all.tolerations[0].key=billing", "otherPods.all.nodeSelector.pool=small", "otherPods.all.resources.limits.cpu=100m",
		"otherPods.all.labels.team=pay", `otherPods.all.labels.app\.kubernetes\.io/name=other`, "otherPods.all.annotations.mesh=off",
		"otherPods.archive.nodeSelector.pool=far", "otherPods.certificates.resources.limits.cpu=300m",
		"otherPods.sink-mail.labels.team=post", "podLabels.team=bank", `podLabels.app\.kubernetes\.io/name=other`,
	}))
	want := map[string]string{
		"member":       "map[] [{members}] 8000m bank ",
		"verify":       "map[pool:small] [{members} {billing}] 8000m pay off",
		"spare-check":  "map[pool:small] [{members} {billing}] 100m pay off",
		"certificates": "map[pool:small] [{billing}] 300m pay off",
		"archive":      "map[pool:far] [{billing}] 100m pay off",
		"sink-mail":    "map[pool:small] [{billing}] 200m post off",
	}
	for _, component := range []string{"workers", "worker-cards"} {
		want[component] = "map[pool:small] [{billing}] 100m pay off"
	}
	if len(pods) != len(want) {
		t.Errorf("the chart has %d kinds of pods, and this test knows %d", len(pods), len(want))
	}
	for component, pod := range pods {
		got := fmt.Sprintf("%v %v %s %s %s", pod.Spec.NodeSelector, pod.Spec.Tolerations, pod.Spec.Containers[0].Resources.Limits["cpu"],
			pod.Metadata.Labels["team"], pod.Metadata.Annotations["mesh"])
		if got != want[component] || pod.Metadata.Labels["app.kubernetes.io/name"] != "ballast" {
			t.Errorf("%s has %q, want %q; its labels are %v", component, got, want[component], pod.Metadata.Labels)
		}
	}
}

func withdraw(names ...string) string {
	return "withdrawnCertificates={" + strings.Join(names, ",") + "}"
}

func TestAWithdrawalThatMissesGetsAWarning(t *testing.T) {
	for name, want := range map[string]string{
		"writer/shop": "name writer/ballast-shop.", "reader/ballast-shop": "name writer/ballast-shop.",
		"worker/workers": "name worker/ballast-workers.", "writer/ballast-shpo": "check the spelling", "member/ballast-1": "cut off",
		"writer/ballast-shop": "",
	} {
		args := []string{"install", "ballast", folder + "chart", "--dry-run=client", "--set=" + strings.Join(everything, ",")}
		out, err := tool(t, fromHelm, "helm", append(args, "--set="+withdraw(name))...)
		must(t, err)
		manifests, notes, _ := strings.Cut(string(out), "\nNOTES:")
		for _, text := range []string{manifests, notes} {
			if got := regexp.MustCompile("warning: " + name + ".*").FindString(text); !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}

func TestTheChartsOwnIdentitiesGetSuccessors(t *testing.T) {
	values := slices.Concat(everything, []string{"workers.cards-2.image=example.com/pay", withdraw(
		"operator/ballast-operator", "worker/ballast-workers", "worker/ballast-workers-2", "reader/ballast-prometheus",
		"writer/ballast-worker-cards", "writer/ballast-shop",
	)})
	for _, values := range [][]string{values, slices.Concat(values, certManager)} {
		text, objects := render(t, values)
		for old, successor := range map[string]string{
			"operator": "operator-2", "workers": "workers-3", "prometheus": "prometheus-2", "worker-cards": "worker-cards-3",
		} {
			issued := strings.Contains(text, "--client=ballast-"+successor+"=") || objects["Certificate/ballast-"+successor].Kind != ""
			if !issued || strings.Contains(text, "ballast-"+old+"-tls") {
				t.Errorf("%s is still in use, or %s is not issued", old, successor)
			}
		}
		if strings.Contains(text, "ballast-shop-2") {
			t.Error("a withdrawn caller is admitted again")
		}
	}
	hook, err := template(t, values, "--is-upgrade", "--show-only=templates/spare-check.yaml")
	must(t, err)
	if !regexp.MustCompile(`(?s)ballast-operator-tls.*ballast-operator-2-tls`).Match(hook) {
		t.Errorf("the hook runs before the successor exists, so it needs both Secrets:\n%s", hook)
	}
}

func TestOnlyAChangeOfTheConfigurationChangesItsRevision(t *testing.T) {
	revision := func(values ...string) string {
		text, _ := render(t, values)
		return regexp.MustCompile(`BALLAST_CONFIG_REVISION.*`).FindString(text)
	}
	first := revision()
	for value, want := range map[string]bool{"config.log_level=debug": true, "permit=false": true, withdraw("operator/anna"): false} {
		if changed := revision(value) != first; changed != want {
			t.Errorf("%s changes the revision: %v", value, changed)
		}
	}
}

// The chart has copies and no links, so that it also renders after cp -r.
func TestTheChartsFilesAreCopies(t *testing.T) {
	for copied, original := range map[string]string{"alerts.yaml": "alerts/ballast.yaml", "dashboard.json": "grafana/ballast.json"} {
		copied = "chart/files/" + copied
		info, err := os.Lstat(folder + copied)
		must(t, err)
		if !info.Mode().IsRegular() || read(t, copied) != read(t, original) {
			t.Errorf("run: cp --remove-destination deploy/%s deploy/%s", original, copied)
		}
	}
}
