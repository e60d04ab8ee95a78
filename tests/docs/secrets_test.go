package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

const secretsRunbook = "secrets-exposed.md"

// What a plan has or names, and is no secret. Everything else must be in the runbook.
var (
	publicFiles = []string{
		"plan.json", "members.toml", "issued.txt", "*/README.md", "*/*.crt", "*/workers/*.crt", "*/ballastd.toml", "*/host.json",
		"*/install.sh", "operator/env", "*/workers/env",
	}
	publicSettings = []string{
		"tls_ca", "tls_certificate", "http_tls_certificate", "oidc_ca", "redis_scripts", "--broker-ca", "--broker-cert",
	}
	// plannedSettings name files that the plan itself makes.
	plannedSettings = []string{"tls_key", "--secret-file"}
)

// workerSections has the settings of each kind of worker. Each credential has the word planted.
var workerSections = map[string]string{
	workerkind.Archiver: `target = "s3://ballast/bank"
env = {AWS_ACCESS_KEY_ID = "planted", AWS_SECRET_ACCESS_KEY = "planted"}`,
	workerkind.TrialRestore: "",
	workerkind.Webhook:      `target = "https://127.0.0.1/events?key=planted"`,
	workerkind.TopUp:        `target = "https://127.0.0.1/pay?key=planted"`,
	workerkind.Postgres:     `target = "host=127.0.0.1"` + "\nenv.PGPASSWORD = 'planted'",
	workerkind.Kafka:        `target = "127.0.0.1:9092"`,
	workerkind.NATS:         `target = "nats://127.0.0.1:4222"`,
}

// TestRunbookNamesEverySecretFileOfAPlan makes a plan with every kind of worker.
func TestRunbookNamesEverySecretFileOfAPlan(t *testing.T) {
	bin, dir := testbuild.Programs(t, "ballast", "ballastd"), t.TempDir()
	var workers string
	for _, k := range workerkind.Kinds {
		section, found := workerSections[k.Name]
		if !found {
			t.Fatalf("add the worker %s to workerSections, and its credentials to %s", k.Name, secretsRunbook)
		}
		workers += fmt.Sprintf("[%s]\n%s\n", k.Service, section)
	}
	testcheck.Must(t, os.WriteFile(filepath.Join(dir, "workers.toml"), []byte(workers), 0o600))
	run(t, dir, []string{"PATH=" + bin + ":" + os.Getenv("PATH")}, "sh", "-ec", `
ballast cluster plan --name bank --hosts 127.0.0.2,127.0.0.3,127.0.0.4 --workers workers.toml
ballast certs issue --ca-dir plan/authority --out anna --client anna --role operator
echo planted > plan/files/oidc-secret
ballast cluster plan`)

	var named []string
	for _, quoted := range regexp.MustCompile("`([^`\\s]+/[^`\\s]+)`").FindAllStringSubmatch(pagesOf(t)[secretsRunbook], -1) {
		named = append(named, quoted[1])
	}
	secret := regexp.MustCompile("PRIVATE KEY|whsec_|planted")
	plan, secrets := os.DirFS(filepath.Join(dir, "plan")), 0
	testcheck.Must(t, fs.WalkDir(plan, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(plan, name)
		switch {
		case matchesAny(named, name):
			secrets++
		case !matchesAny(publicFiles, name):
			t.Errorf("plans have the file %s: name it in %s, or add it to publicFiles", name, secretsRunbook)
		case secret.Match(content):
			t.Errorf("%s has a secret, but %s does not name that file", name, secretsRunbook)
		}
		return err
	}))
	if secrets < 2*len(workerkind.Kinds) {
		t.Errorf("the plan has only %d secret files", secrets)
	}
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // a malformed pattern matches nothing
		return matches
	})
}

// TestRunbookNamesEverySecretSetting covers the files that an operator adds to a plan: those that a
// member's key or a worker's flag names.
func TestRunbookNamesEverySecretSetting(t *testing.T) {
	program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	settings := slices.Concat(keyinfo.ReloadedFiles, keyinfo.StartFiles)
	for _, k := range workerkind.Kinds {
		help := run(t, t.TempDir(), nil, program, append([]string{"help"}, strings.Fields(k.Command)...)...)
		for _, flag := range regexp.MustCompile(`(?m)^ +(--[a-z-]+) file `).FindAllStringSubmatch(help, -1) {
			settings = append(settings, flag[1])
		}
	}
	if !slices.Contains(settings, "--password-file") {
		t.Fatalf("the workers' flags were not found: %q", settings)
	}
	runbook := pagesOf(t)[secretsRunbook]
	for _, setting := range settings {
		if !slices.Contains(slices.Concat(publicSettings, plannedSettings), setting) && !strings.Contains(runbook, "`"+setting+"`") {
			t.Errorf("%s names a file: say in %s how to change that secret, or add it to publicSettings", setting, secretsRunbook)
		}
	}
}
