package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/server/config"
)

const (
	fromHelm    = "conda-forge's kubernetes-helm"
	testCluster = "7d444840-9dc0-11d1-b245-5ffdce74fad2"
)

// everything switches on each optional part of the chart.
var everything = []string{
	"members=5", "redis.enabled=true", "config.log_level=debug", "clients.shop=writer", "spread.zones=required",
	"archive.enabled=true", "archive.target=s3://bucket/ballast", "archive.secret=s3", "archive.verify.identitySecret=age",
	"sinks.books.connect=host=db", "workers.cards.image=example.com/cards", "monitoring.enabled=true", "monitoring.dashboard.enabled=true",
	"sinks.mail.url=https://shop.example/events", "workers.pay.processor=https://shop.example/pay",
	"sinks.events.kafka=kafka:9093", "sinks.fraud.nats=tls://nats:4222", "sinks.fraud.replicas=2",
}

var certManager = []string{"tls.certManager.enabled=true", "tls.certManager.issuerRef.name=ca", "clusterId=" + testCluster}

// tool runs a program that must be on PATH, and returns its standard output.
func tool(t *testing.T, from, name string, args ...string) ([]byte, error) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("%s is not installed (%s)", name, from)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", name, strings.Join(args, " "), err, out, &stderr)
	}
	return out, err
}

var must = testcheck.Must

// object has what the tests look at in a rendered manifest.
type object struct {
	Kind     string
	Metadata struct{ Annotations map[string]string }
	Data     map[string]string
	Spec     struct {
		SecretName string `yaml:"secretName"`
		Replicas   int
		URIs       []string
		Selector   map[string]any
		Ports      []struct{ Port int }
		Groups     []any
		Template   struct {
			Spec struct {
				Containers []struct {
					Command, Args []string
					Env           []struct{ Name, Value string }
					EnvFrom       []struct{ Prefix string } `yaml:"envFrom"`
				}
			}
		}
	}
}

func template(t *testing.T, values []string, flags ...string) ([]byte, error) {
	t.Helper()
	args := []string{"template", "ballast", folder + "chart", "--namespace=billing", "--set=" + strings.Join(values, ",")}
	return tool(t, fromHelm, "helm", append(args, flags...)...)
}

// render returns the manifests as text, and by KIND/NAME.
func render(t *testing.T, values []string, flags ...string) (string, map[string]object) {
	t.Helper()
	text, err := template(t, values, flags...)
	must(t, err)
	return string(text), parseManifests(t, text)
}

func parseManifests(t *testing.T, text []byte) map[string]object {
	t.Helper()
	objects := map[string]object{}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var node yaml.Node
		err := decoder.Decode(&node)
		if errors.Is(err, io.EOF) {
			return objects
		}
		var o object
		var named struct{ Metadata struct{ Name string } }
		must(t, errors.Join(err, node.Decode(&o), node.Decode(&named), node.Decode(new(any)))) // the last finds repeated keys
		objects[o.Kind+"/"+named.Metadata.Name] = o
	}
}

func TestChartPassesLint(t *testing.T) {
	for _, values := range [][]string{nil, everything, slices.Concat(everything, certManager, []string{"networkPolicy.enabled=true"})} {
		_, err := tool(t, fromHelm, "helm", "lint", "--strict", folder+"chart", "--set="+strings.Join(values, ","))
		must(t, err)
	}
}

func TestChartRefusesWrongValues(t *testing.T) {
	for value, says := range map[string]string{
		"members=2": "members", "replicas=5": "replicas", "clusterId=bank": "clusterId", "clients.shop=member": "shop",
		"clients.operator=reader": "choose another", "tls.certManager.enabled=true": "uuidgen", "archive.enabled=true": "archive.target",
		"archive.enabled=true,archive.target=s3://b/p,archive.args={--encrypt-to,age1x}": "identitySecret",
		"sinks.a.connect=host=db,sinks.a.url=https://shop.example":                       "sinks", "workers.a.replicas=2": "processor",

		"sinks.books.connect=host=db,otherPods.sink-boks.labels.a=b": "otherPods.sink-boks: sinks has no boks",
		"otherPods.worker-pay.labels.a=b":                            "otherPods.worker-pay: workers has no pay",
		"otherPods.archiver.labels.a=b":                              "archiver",
		"podLabels.team=7":                                           "podLabels",
		"podAnnotations.scrape=true":                                 "podAnnotations",
	} {
		if _, err := template(t, []string{value}); err == nil || !strings.Contains(strings.SplitN(err.Error(), "\n", 2)[1], says) {
			t.Errorf("%s: got %v, want an error that says %q", value, err, says)
		}
	}
}

// accepted checks an environment as ballastd would.
func accepted(t *testing.T, env map[string]string) *config.Loaded {
	t.Helper()
	for name := range env {
		if unknown := config.UnknownVariables([]string{name + "="}); len(unknown) > 0 {
			t.Errorf("ballastd does not know %s", name)
		}
	}
	loaded, err := config.Load(config.Input{LookupEnv: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	must(t, err)
	return loaded
}

func TestChartConfiguresMembersCorrectly(t *testing.T) {
	_, objects := render(t, everything)
	env := map[string]string{}
	for _, v := range objects["StatefulSet/ballast"].Spec.Template.Spec.Containers[0].Env {
		env[v.Name] = strings.ReplaceAll(v.Value, "$(POD)", "ballast-4")
	}
	if env[config.FileVariable] != "/etc/ballast/config/ballastd.toml" || objects["ConfigMap/ballast-config"].Data["ballastd.toml"] != "" {
		t.Errorf("the configuration file is %q, or is not empty", env[config.FileVariable])
	}
	delete(env, config.FileVariable)
	c := accepted(t, env)
	const host = "ballast-4.ballast-members.billing.svc.cluster.local"
	if c.RedisAddress != host+":7441" || c.Listen(c.ClientAddress) != "0.0.0.0:7401" || len(c.Peers) != 5 || c.LogLevel != "debug" {
		t.Errorf("the member's configuration is %+v", c.Config)
	}
}

// Kubernetes gives the labels of a StatefulSet's selector to its pods and to its claims.
func TestTheManualDeletesOnlyWithinOneRelease(t *testing.T) {
	manual, err := os.ReadFile("../../docs/operating/kubernetes.md")
	must(t, err)
	text, _ := render(t, nil)
	_, members, _ := strings.Cut(text, "kind: StatefulSet")
	_, selector, _ := strings.Cut(members, "matchLabels:")
	selector, _, _ = strings.Cut(strings.NewReplacer(": ", "=", `"`, "").Replace(selector), "template:")
	commands := regexp.MustCompile(`kubectl delete \w+ -l (\S+)`).FindAllStringSubmatch(string(manual), -1)
	if len(commands) == 0 {
		t.Fatal("the manual deletes nothing by label")
	}
	for _, command := range commands {
		labels := strings.Split(command[1], ",")
		unknown := slices.ContainsFunc(labels, func(label string) bool { return !slices.Contains(strings.Fields(selector), label) })
		if unknown || !slices.Contains(labels, "app.kubernetes.io/instance=ballast") {
			t.Errorf("%s does not select the members of one release: %s", command[0], selector)
		}
	}
}

// During a recovery nothing charges cards. The members' pods have the archive's keys only then.
func TestChartSetsUpARecovery(t *testing.T) {
	folderOnBoth := []string{"archive.volumes[0].name=nfs", "volumes[0].name=nfs", "archive.volumeMounts[0].name=nfs"}
	for _, recovery := range []bool{false, true} {
		text, objects := render(t, slices.Concat(everything, folderOnBoth, []string{fmt.Sprint("recovery=", recovery)}))
		for _, name := range []string{"worker-pay", "worker-cards", "sink-mail", "sink-books", "archive"} {
			if stopped := runningWorkers(t, objects)[name] == ""; stopped != (recovery && name != "archive") {
				t.Errorf("recovery=%v: %s is stopped: %v", recovery, name, stopped)
			}
		}
		if !strings.Contains(text, fmt.Sprintf("\n  suspend: %v\n", recovery)) {
			t.Errorf("recovery=%v: the trial restore must be suspended only during a recovery", recovery)
		}
		_, members, _ := strings.Cut(text, "kind: StatefulSet")
		members, _, _ = strings.Cut(members, "\n---")
		for _, lent := range []string{`BALLAST_ARCHIVE, value: "s3://bucket/ballast"`, "name: s3\n", `secretName: "age"`} {
			if strings.Contains(members, lent) != recovery {
				t.Errorf("recovery=%v: the members have %q: %v", recovery, lent, !recovery)
			}
		}
		if got, want := strings.Count(members, "name: nfs"), map[bool]int{false: 1, true: 2}[recovery]; got != want {
			t.Errorf("recovery=%v: the members name the archive's volume %d times, want %d", recovery, got, want)
		}
	}
}

func TestChartGivesAPodTimeToLeaveTheService(t *testing.T) {
	text, _ := render(t, []string{"drainSeconds=60"})
	if !strings.Contains(text, "preStop: {sleep: {seconds: 60}}") || !strings.Contains(text, "terminationGracePeriodSeconds: 102\n") {
		t.Error(text)
	}
}

func TestTheTrialRestoreHasADeadlineAndTheMembersTolerations(t *testing.T) {
	text, err := template(t, append([]string{"tolerations[0].key=large"}, everything...), "--show-only=templates/archive.yaml")
	must(t, err)
	_, job, _ := strings.Cut(string(text), "kind: CronJob")
	if !strings.Contains(job, "activeDeadlineSeconds: 72000\n") || !strings.Contains(job, "- key: large") {
		t.Error(job)
	}
}

func TestAnUpgradeFirstChecksForASpare(t *testing.T) {
	const argo = "--api-versions=argoproj.io/v1alpha1/Application"
	for flags, want := range map[string]bool{
		"--is-upgrade": true, argo: true, "--is-upgrade --set=image.tag=0.14.0": true, "--is-upgrade --set=allowNoSpare=null": true,
		"": false, "--is-upgrade --set=allowNoSpare=true": false, "--is-upgrade --set=recovery=true": false,
	} {
		_, objects := render(t, nil, strings.Fields(flags)...)
		job := objects["Job/ballast-spare-check"]
		if hooked := job.Metadata.Annotations["helm.sh/hook"] == "pre-upgrade"; hooked != want {
			t.Errorf("%q: there is a hook: %v", flags, hooked)
		} else if want && !slices.Contains(job.Spec.Template.Spec.Containers[0].Args, "--rollout=ballast-0,ballast-1,ballast-2") {
			t.Errorf("%q: the hook runs %+v", flags, job.Spec.Template.Spec.Containers[0])
		}
	}
}

func TestOnlyAnInstallMakesThePermit(t *testing.T) {
	const name = "ConfigMap/ballast-permit"
	_, installed := render(t, nil)
	if permit := installed[name]; permit.Metadata.Annotations["helm.sh/resource-policy"] != "keep" || permit.Data != nil {
		t.Errorf("the permit must be kept, and Helm must not own its data: %+v", permit)
	}
	if _, upgraded := render(t, nil, "--is-upgrade"); upgraded[name].Kind != "" {
		t.Error("an upgrade would make a deleted permit anew")
	}
	if text, _ := render(t, []string{"permit=false"}); strings.Contains(text, "ballast-permit") {
		t.Error("there is a permit with permit=false")
	}
}

func TestEveryCertificateThatIsUsedIsIssued(t *testing.T) {
	issuedByName := regexp.MustCompile(`^--(?:member|client)=([^=]+)=`)
	separate := slices.Concat(everything, []string{"separateWorkerCertificates=true"})
	for _, values := range [][]string{everything, separate, slices.Concat(everything, certManager), slices.Concat(separate, certManager)} {
		text, objects := render(t, values)
		issued := map[string]bool{}
		for _, o := range objects {
			issued[o.Spec.SecretName] = true
		}
		for _, container := range objects["Deployment/ballast-certificates"].Spec.Template.Spec.Containers {
			for _, arg := range container.Args {
				if m := issuedByName.FindStringSubmatch(arg); m != nil {
					issued[m[1]+"-tls"] = true
				}
			}
		}
		for _, secret := range append(regexp.MustCompile(`ballast-[a-z0-9-]+-tls`).FindAllString(text, -1), "ballast-shop-tls") {
			if !issued[secret] {
				t.Errorf("%v: nothing issues %s", values, secret)
			}
		}
	}
	_, objects := render(t, certManager)
	if got := objects["Certificate/ballast-2"].Spec.URIs; !slices.Equal(got, []string{"ballast://" + testCluster + "/member/ballast-2"}) {
		t.Errorf("cert-manager is asked for the identity %q", got)
	}
}

func TestChartHasOurAlertsAndDashboard(t *testing.T) {
	_, objects := render(t, everything)
	if objects["ConfigMap/ballast-dashboard"].Data["ballast.json"] != read(t, "grafana/ballast.json") {
		t.Error("the chart changes the dashboard")
	}
	rules, err := yaml.Marshal(map[string]any{"groups": objects["PrometheusRule/ballast"].Spec.Groups})
	must(t, err)
	got := strings.Count(string(rules), `job="billing/ballast`)
	if want := len(regexp.MustCompile(`[{ ]job=`).FindAllString(rulesOnly(read(t, "alerts/ballast.yaml")), -1)); got != want || got == 0 {
		t.Errorf("%d of %d selectors name the release's job", got, want)
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	must(t, os.WriteFile(file, rules, 0o600))
	_, err = tool(t, "package prometheus", "promtool", "check", "rules", file, folder+"alerts/ballast.yaml")
	must(t, err)
}

func rulesOnly(text string) string {
	return regexp.MustCompile(`(?m)^\s*#.*$`).ReplaceAllString(text, "")
}

func TestComposeFileConfiguresMembersCorrectly(t *testing.T) {
	var file struct {
		Services map[string]struct {
			Environment map[string]string
			Ports       []string
			Volumes     []any
		}
	}
	must(t, yaml.Unmarshal([]byte(read(t, "compose/compose.yaml")), &file))
	if volumes := fmt.Sprint(file.Services["workers"].Volumes); regexp.MustCompile(`authority:|certificates:|^\[]$`).MatchString(volumes) {
		t.Errorf("the workers must have their own key and no other: %s", volumes)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		service := file.Services[name]
		service.Environment["BALLAST_DATA_DIR"] = "/var/lib/ballast/data" // as the image sets it
		if c := accepted(t, service.Environment); !c.TLS() || c.MemberAddress != name+":7411" || !strings.Contains(c.TLSKey, name) {
			t.Errorf("%s has the configuration %+v", name, c.Config)
		}
		for _, port := range service.Ports {
			if !strings.HasPrefix(port, "127.0.0.1:") {
				t.Errorf("%s publishes %s beyond the host's loopback", name, port)
			}
		}
	}
}

func TestAllFilesNameThisVersion(t *testing.T) {
	number := regexp.MustCompile(`^[0-9.]+`).FindString(version.String())
	for file, want := range map[string]string{
		"../Makefile": "VERSION   ?= %s\n", "chart/Chart.yaml": "version: %s\nappVersion: %[1]s\n", "compose/compose.yaml": "/ballast:%s}",
		"../docs/operating/containers.md": "/ballast:%s",
		"../sdk/python/pyproject.toml":    `version = "%s"`, "../sdk/typescript/package.json": `"version": "%s"`,
		"../docs/recipes/testing.md": "/v%[1]s/ballastdb-%[1]s.tgz",
		"../package.json":            `"version": "%s"`, "../sdk/java/pom.xml": "\n  <version>%s<", "../docs/guides/java.md": ":ballastdb:%s`",
		"../examples/agent-typescript/README.md":         "/v%[1]s\nnpm install $release/ballastdb-%[1]s.tgz",
		"../examples/agent-typescript/package-lock.json": "\"ballastdb\",\n      \"version\": \"%s\"",
	} {
		if want = fmt.Sprintf(want, number); !strings.Contains(read(t, file), want) {
			t.Errorf("%s lacks %q", filepath.Clean(folder+file), want)
		}
	}
}

func TestWorkflowsPassActionlint(t *testing.T) {
	files, err := filepath.Glob("../../.github/workflows/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %q, %v", files, err)
	}
	_, err = tool(t, "conda-forge's actionlint", "actionlint", files...)
	must(t, err)
}
