//go:build compat

package compat

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
	"go.yaml.in/yaml/v3"
)

// TestChartValues renders the released chart and this one with the same values. Everything that the
// released one makes is still made, or is found in the workers' shared Deployment.
func TestChartValues(t *testing.T) {
	parallel(t)
	if _, err := exec.LookPath("helm"); err != nil {
		t.Skip("install helm to run this test")
	}
	old := filepath.Join(previousSource(t), "deploy", "chart")
	current := "../../deploy/chart"
	// `helm upgrade --reuse-values` gives the new templates the old defaults.
	reusing := t.TempDir()
	command(t, current, "cp", "-rL", ".", reusing)
	command(t, "", "cp", filepath.Join(old, "values.yaml"), reusing)

	fixed := "--set=image.tag=pinned,clusterId=a06b047e-e715-4736-8d0a-66ed92a35889"
	all := "--values=" + previousFile(t, "values.yaml")
	cases := map[string][]string{
		"defaults":     {fixed},
		"every value":  {all},
		"cert-manager": {all, "--set=tls.certManager.enabled=true,tls.certManager.issuerRef.name=ca"},
		"recovery":     {all, "--set=recovery=true"},
		"no spare":     {all, "--set=allowNoSpare=true"},
		"shared archiver": {
			all, "--set=archive.replicas=2,sinks.books.env[0].name=PGUSER,sinks.books.env[0].value=books",
			"--set=workers.cards.args={--timeout=5s},workers.cards.envFrom[0].secretRef.name=cards",
		},
	}
	for name, flags := range cases {
		t.Run(name, func(t *testing.T) {
			for _, chart := range []string{current, reusing} {
				want := manifests(t, old, flags)
				// An upgrade finds this state by a lookup, which `helm template` cannot make.
				got := manifests(t, chart, append(slices.Clone(flags), "--set=separateWorkerCertificates=true"))
				movedTo := expectSharedWorkers(t, want, got)
				for name, manifest := range want {
					for _, lost := range missing(name, manifest, got[cmp.Or(movedTo[name], name)]) {
						t.Errorf("%s: %s", chart, lost)
					}
				}
			}
		})
	}
}

// workerSection is a section of the chart's workers.toml.
type workerSection struct {
	Command   []string
	EnvPrefix string `toml:"env_prefix"`
	Env       map[string]string
}

// expectSharedWorkers rewrites the released manifests of the workers that share a Deployment or are
// stopped. It returns the manifest in which each moved one must be found.
func expectSharedWorkers(t *testing.T, want, got map[string]object) (movedTo map[string]string) {
	t.Helper()
	var sections map[string]workerSection
	if file := got["ConfigMap/bank-workers"]; file != nil {
		must(t, toml.Unmarshal([]byte(child(file, "data")["workers.toml"].(string)), &sections))
	}
	movedTo = map[string]string{}
	listeners := map[any]string{}
	for name, manifest := range want {
		component, isDeployment := strings.CutPrefix(name, "Deployment/bank-")
		if !isDeployment {
			continue
		}
		section, isShared := sections[component]
		switch spec := child(manifest, "spec"); {
		case spec["replicas"] == 0 && isShared:
			t.Errorf("%s was stopped, but runs in the shared Deployment", name)
		case spec["replicas"] == 0 && got[name] == nil:
			delete(want, name)
		case spec["replicas"] == 0: // it has no pods to spread
			delete(child(spec, "template", "spec"), "topologySpreadConstraints")
		case isShared:
			var port any
			if service := "Service/bank-" + component; want[service] != nil {
				port = items(child(got[service], "spec"), "ports")[0]["port"]
				if other := listeners[port]; other != "" {
					t.Errorf("%s and %s both listen on port %v", name, other, port)
				}
				listeners[port] = name
				child(want[service], "spec")["ports"] = []any{object{"name": "status", "port": port, "targetPort": port}}
				child(want[service], "spec", "selector")[componentLabel] = "workers"
			}
			expectSharedPod(manifest)
			expectSection(t, child(spec, "template", "spec"), component, section, port)
			movedTo[name] = "Deployment/bank-workers"
		}
	}
	return movedTo
}

const componentLabel = "app.kubernetes.io/component"

// expectSharedPod gives a worker's Deployment the names and the two pods of the shared one. Those
// pods are replaced one at a time, and no single worker decides whether they are ready.
func expectSharedPod(deployment object) {
	spec := child(deployment, "spec")
	pod := child(spec, "template", "spec")
	container := items(pod, "containers")[0]
	child(deployment, "metadata")["name"], container["name"] = "bank-workers", "workers"
	child(deployment, "metadata", "labels")[componentLabel] = "workers"
	child(spec, "selector", "matchLabels")[componentLabel] = "workers"
	child(spec, "template", "metadata", "labels")[componentLabel] = "workers"
	for _, spread := range items(pod, "topologySpreadConstraints") {
		child(spread, "labelSelector", "matchLabels")[componentLabel] = "workers"
	}
	if spec["replicas"] == 1 {
		spec["replicas"] = 2
	}
	if child(spec, "strategy")["type"] == "Recreate" {
		child(spec, "strategy")["type"] = "RollingUpdate"
	}
	delete(container, "ports")
	delete(container, "readinessProbe")
}

// expectSection checks a worker's command and certificate in its section, and gives its variables
// and volumes the names that they have in the shared pod.
func expectSection(t *testing.T, pod object, component string, section workerSection, statusPort any) {
	t.Helper()
	container := items(pod, "containers")[0]
	args, _ := container["args"].([]any)
	var words []string
	for _, word := range slices.Concat(container["command"].([]any)[1:], args) {
		words = append(words, strings.Replace(word.(string), "--status-address=:9187", fmt.Sprint("--status-address=:", statusPort), 1))
	}
	if !slices.Equal(statusLast(section.Command), statusLast(words)) {
		t.Errorf("the section %s runs %q, want %q", component, section.Command, words)
	}
	container["command"] = []any{"ballast", "workers", "run", "/etc/ballast/workers/workers.toml"}
	delete(container, "args")

	folder := "/etc/ballast/clients/" + component
	if section.Env["BALLAST_CERT"] != folder+"/tls.crt" || section.Env["BALLAST_KEY"] != folder+"/tls.key" || section.EnvPrefix == "" {
		t.Errorf("the section %s lacks its own certificate or prefix: %+v", component, section)
	}
	for _, variable := range items(container, "env") {
		if name := variable["name"].(string); !slices.Contains(connectionVariables, name) {
			variable["name"] = section.EnvPrefix + name
		}
	}
	for _, source := range items(container, "envFrom") {
		prefix, _ := source["prefix"].(string)
		source["prefix"] = section.EnvPrefix + prefix
	}
	for _, volume := range slices.Concat(items(pod, "volumes"), items(container, "volumeMounts")) {
		if volume["mountPath"] == "/etc/ballast/client" {
			volume["mountPath"] = folder
		}
		if volume["name"] != "tmp" {
			volume["name"] = fmt.Sprint(component, "--", volume["name"])
		}
	}
}

// statusLast moves --status-address to the end of a command, because its place does not matter.
func statusLast(words []string) []string {
	i := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "--status-address=") })
	if i < 0 {
		return words
	}
	return slices.Concat(words[:i], words[i+1:], words[i:i+1])
}

// connectionVariables are set by the chart for a whole pod.
var connectionVariables = []string{"BALLAST_ENDPOINTS", "BALLAST_CA", "BALLAST_CERT", "BALLAST_KEY"}

// child returns the object at a path, or nil.
func child(o object, path ...string) object {
	for _, name := range path {
		o, _ = o[name].(object)
	}
	return o
}

// items returns the objects in a list.
func items(o object, name string) (found []object) {
	list, _ := o[name].([]any)
	for _, item := range list {
		found = append(found, item.(object))
	}
	return found
}

// manifests returns what a chart makes, by KIND/NAME.
func manifests(t *testing.T, chart string, flags []string) map[string]object {
	t.Helper()
	text := command(t, "", "helm", append([]string{"template", "ballast", chart, "--namespace=billing"}, flags...)...)
	found := map[string]object{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var manifest object
		err := decoder.Decode(&manifest)
		if errors.Is(err, io.EOF) {
			return found
		}
		must(t, err)
		if manifest == nil {
			continue
		}
		switch manifest["kind"] { // alerts and the dashboard are not made of values
		case "PrometheusRule":
			delete(manifest, "spec")
		case "ConfigMap":
			if data, _ := manifest["data"].(object); data["ballast.json"] != nil {
				delete(manifest, "data")
			}
		}
		found[manifest["kind"].(string)+"/"+manifest["metadata"].(object)["name"].(string)] = manifest
	}
}

// versionLabels change with each release.
var versionLabels = []string{"helm.sh/chart", "app.kubernetes.io/version"}

// missing is like differences, but a list may have gained items.
func missing(at string, want, got any) (found []string) {
	switch want := want.(type) {
	case object:
		has, _ := got.(object)
		for name, value := range want {
			if !slices.Contains(versionLabels, name) {
				found = append(found, missing(at+"."+name, value, has[name])...)
			}
		}
	case []any:
		has, _ := got.([]any)
		for _, item := range want {
			closest := missing(at+"[]", item, nil)
			for _, candidate := range has {
				if lost := missing(at+"[]", item, candidate); len(lost) < len(closest) {
					closest = lost
				}
			}
			found = append(found, closest...)
		}
	default:
		return differences(at, want, got)
	}
	return found
}
