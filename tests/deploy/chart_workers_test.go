package deploy

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
)

type chartSection struct {
	Command   []string
	EnvPrefix string `toml:"env_prefix"`
	Env       map[string]string
}

// sharedSections returns the sections that the Deployment ballast-workers runs.
func sharedSections(t *testing.T, objects map[string]object) (sections map[string]chartSection) {
	t.Helper()
	must(t, toml.Unmarshal([]byte(objects["ConfigMap/ballast-workers"].Data["workers.toml"]), &sections))
	return sections
}

// runningWorkers says for each worker that runs where it does so, and with which command.
func runningWorkers(t *testing.T, objects map[string]object) map[string]string {
	t.Helper()
	running := map[string]string{}
	for name, section := range sharedSections(t, objects) {
		running[name] = "shared: " + strings.Join(section.Command, " ")
	}
	for key, o := range objects {
		name, _ := strings.CutPrefix(key, "Deployment/ballast-")
		if regexp.MustCompile(`^(archive|sink-|worker-)`).MatchString(name) && o.Spec.Replicas > 0 {
			container := o.Spec.Template.Spec.Containers[0]
			running[name] += fmt.Sprintf("%d apart: %s", o.Spec.Replicas, strings.Join(slices.Concat(container.Command, container.Args), " "))
		}
	}
	return running
}

func TestTheChartsWorkersShareOneDeployment(t *testing.T) {
	text, objects := render(t, slices.Concat(everything, []string{
		"sinks.mail.args={--kinds,credit}", "sinks.mail.envFrom[0].secretRef.name=mail",
		"sinks.mail-2.url=https://crm.example", "sinks.mail-2.env[0].name=BALLAST_WEBHOOK_SECRET", "sinks.mail-2.env[0].value=x",
	}))
	want := map[string]string{
		"archive":      "shared: archive run s3://bucket/ballast --standby --status-address=:9187",
		"sink-books":   "shared: sink postgres --connect host=db --create-if-missing --status-address=:9188",
		"sink-events":  "shared: sink kafka --name events --brokers kafka:9093 --status-address=:9189",
		"sink-fraud":   "shared: sink nats --name fraud --url tls://nats:4222 --status-address=:9190",
		"sink-mail":    "shared: sink webhook --name mail --url https://shop.example/events --status-address=:9191 --kinds credit",
		"sink-mail-2":  "shared: sink webhook --name mail-2 --url https://crm.example --status-address=:9192",
		"worker-pay":   "shared: topup worker --processor https://shop.example/pay",
		"worker-cards": "1 apart: ",
	}
	if got := runningWorkers(t, objects); !maps.Equal(got, want) {
		t.Errorf("the workers are %q", got)
	}
	spec := objects["Deployment/ballast-workers"].Spec
	container := spec.Template.Spec.Containers[0]
	const deployment = "2 [ballast workers run] [{ARCHIVE__} {SINK_MAIL__}]"
	if got := fmt.Sprint(spec.Replicas, container.Command[:3], container.EnvFrom); got != deployment {
		t.Errorf("the Deployment has %s", got)
	}
	if last := container.Env[len(container.Env)-1].Name; last != sharedSections(t, objects)["sink-mail-2"].EnvPrefix+"BALLAST_WEBHOOK_SECRET" {
		t.Errorf("a sink's variable is named %s", last)
	}
	service := objects["Service/ballast-sink-mail"].Spec
	if service.Selector["app.kubernetes.io/component"] != "workers" || service.Ports[0].Port != 9191 ||
		objects["ServiceMonitor/ballast-sink-mail"].Kind == "" {
		t.Errorf("the webhook sink is not scraped: %+v", service)
	}
	const issued = "operator=operator prometheus=reader shop=writer worker-cards=writer workers=worker"
	if got := issuedClients(text); got != issued {
		t.Errorf("the clients' certificates are %s", got)
	}
}

func issuedClients(manifests string) string {
	var clients []string
	for _, m := range regexp.MustCompile(`--client=ballast-(\S+)`).FindAllStringSubmatch(manifests, -1) {
		clients = append(clients, m[1])
	}
	return strings.Join(clients, " ")
}

func TestAWorkerRunsApartIfItsValuesNeedAPodOfTheirOwn(t *testing.T) {
	const mount = "sinks.mail.volumeMounts[0].name=v,sinks.mail.volumeMounts[0].mountPath=/keys,sinks.mail.volumes[0].name=v,"
	const taken = "sinks.books.volumeMounts[0].name=v,sinks.books.volumeMounts[0].mountPath=/keys,sinks.mail.volumes[0].configMap.name=ca"
	for value, want := range map[string]string{
		"sinks.mail.replicas=0":                                "",
		"sinks.mail.replicas=1":                                "1 apart",
		"sinks.mail.replicas=3":                                "3 apart",
		"sinks.mail.replicas=2,otherPods.sink-mail.labels.a=b": "2 apart",
		"sinks.mail.replicas=2":                                "shared",
		"sinks.mail.resources.limits.memory=1Gi":               "1 apart",
		"otherPods.sink-mail.nodeSelector.pool=far":            "1 apart",
		"sinks.mail.args={--ledger=$(LEDGER)}":                 "1 apart",
		"sinks.mail.env[0].name=GOMEMLIMIT":                    "1 apart",
		"sinks.mail.env[0].name=HTTPS_PROXY":                   "shared",
		mount + "sinks.mail.volumes[0].nfs.path=/":             "1 apart",
		mount + "sinks.mail.volumes[0].configMap.name=ca":      "shared",
		mount + taken: "1 apart",
		"sinks.mail.args={--cert=/etc/ballast/client/tls.crt}":                                  "1 apart",
		"sinks.mail.volumeMounts[0].name=v,sinks.mail.volumeMounts[0].mountPath=/etc/ssl/certs": "1 apart",
	} {
		_, objects := render(t, slices.Concat(everything, []string{value}))
		if got, _, _ := strings.Cut(runningWorkers(t, objects)["sink-mail"], ":"); got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

func TestTheArchiverHasAStandbyAndAddsNoClusterDuringARecovery(t *testing.T) {
	for value, want := range map[string]string{
		"recovery=false": "shared: --standby", "archive.replicas=1": "1 apart:", "archive.volumes[0].name=disk": "1 apart:",
		"archive.volumes[0].name=nfs,archive.replicas=2": "shared: --standby", "recovery=true": "shared: --standby --continue-only",
		"otherPods.archive.nodeSelector.pool=far": "2 apart: --standby",
	} {
		_, objects := render(t, slices.Concat(everything, []string{value}))
		got := regexp.MustCompile(`( ballast)? archive run \S+| --status-address\S+`).ReplaceAllString(runningWorkers(t, objects)["archive"], "")
		if got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

func TestACallerMayBeNamedWorkers(t *testing.T) {
	text, _ := render(t, []string{"clients.workers=writer", "sinks.books.connect=host=db"})
	if got := issuedClients(text); got != "built-in-workers=worker operator=operator workers=writer" {
		t.Errorf("the clients' certificates are %s", got)
	}
}

// chartWithLookups returns a copy of the chart that looks objects up in the value global, by their
// kind and name. tests/lab/containers tries the real function.
func chartWithLookups(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "chart")
	must(t, os.CopyFS(dir, os.DirFS(folder+"chart")))
	lookup := regexp.MustCompile(`lookup "\S+" ("\w+") \.Release\.Namespace (.*) -}}`)
	text := lookup.ReplaceAllString(read(t, "chart/templates/_workers.tpl"), "dig $1 $2 (dict) .Values.global -}}")
	must(t, os.WriteFile(filepath.Join(dir, "templates/_workers.tpl"), []byte(text), 0o600))
	return dir
}

func TestWorkersKeepTheirCertificatesUntilTheRaise(t *testing.T) {
	const (
		old      = "archiver/ballast-archive,reader/ballast-sink-mail"
		separate = "archive=archiver operator=operator sink-mail=reader"
		one      = "operator=operator workers=worker"
	)
	madeBy := func(kind, name, version string) string {
		return fmt.Sprintf(`{%q: {%q: {"metadata": {"labels": {"app.kubernetes.io/version": %q}}}}}`, kind, name, version)
	}
	record := func(data string) string { return `{"ConfigMap": {"ballast-handover": {"data": {` + data + `}}}}` }
	chart := chartWithLookups(t)
	for _, c := range []struct {
		name, found, issued, withdrawn string
		unavailable                    int
	}{
		{name: "a first install", found: "{}", issued: one},
		{name: "an upgrade of this release", found: madeBy("StatefulSet", "ballast", "0.15.0"), issued: one},
		{name: "an upgrade from 0.14.0", found: madeBy("StatefulSet", "ballast", "0.14.0"), issued: separate},
		{name: "an install on the volumes of 0.14.0", found: madeBy("ConfigMap", "ballast-permit", "0.14.0"), issued: separate},
		{name: "a second upgrade before the raise", found: record(`"separate": "` + old + `"`), issued: separate},
		{name: "the first after it", found: record(`"ready": "true", "separate": "` + old + `"`), issued: one, withdrawn: old, unavailable: 2},
		{name: "a later one", found: record(`"ready": "true", "withdrawn": "` + old + `"`), issued: one, withdrawn: old},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, err := tool(t, fromHelm, "helm", "template", "ballast", chart, "--is-upgrade", "--set-json=global="+c.found,
				"--set=archive.enabled=true,archive.target=s3://b/p,sinks.mail.url=https://shop.example")
			must(t, err)
			text, objects := string(out), parseManifests(t, out)
			if got := issuedClients(text); got != c.issued {
				t.Errorf("the clients' certificates are %s", got)
			}
			isSeparate := c.issued == separate
			for what, is := range map[string]bool{
				"the sink has its own key":           sharedSections(t, objects)["sink-mail"].Env["BALLAST_KEY"] != "",
				"a pod hands the sink over":          strings.Contains(text, "--from=ballast-archive,ballast-sink-mail\n"),
				"the old names are recorded":         objects["ConfigMap/ballast-handover"].Data["separate"] == old,
				"the hook admits cluster version 13": !strings.Contains(text, "--worker-role"),
			} {
				if is != isSeparate {
					t.Errorf("%s: %v", what, is)
				}
			}
			_, withdrawn, _ := strings.Cut(objects["ConfigMap/ballast-config"].Data["ballastd.toml"], " = ")
			if strings.Trim(withdrawn, "\"\n") != c.withdrawn || objects["ConfigMap/ballast-handover"].Data["withdrawn"] != c.withdrawn {
				t.Errorf("withdrawn are %s, and the record has %v", withdrawn, objects["ConfigMap/ballast-handover"].Data)
			}
			if !strings.Contains(text, fmt.Sprintf("maxSurge: 0, maxUnavailable: %d}", cmp.Or(c.unavailable, 1))) {
				t.Error("the workers' pods are replaced at the wrong pace")
			}
		})
	}
}

func TestAnOwnProgramGetsNoNameThatTheMoveHasWithdrawn(t *testing.T) {
	const record = `global={"ConfigMap": {"ballast-handover": {"data": {"ready": "true", "withdrawn": "writer/ballast-worker-cards"}}}}`
	out, err := tool(t, fromHelm, "helm", "template", "ballast", chartWithLookups(t), "--is-upgrade", "--set-json="+record,
		"--set=workers.cards.image=example.com/cards")
	must(t, err)
	if got := issuedClients(string(out)); got != "operator=operator worker-cards-2=writer" {
		t.Errorf("the clients' certificates are %s", got)
	}
}
