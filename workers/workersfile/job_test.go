package workersfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
)

// load returns a line for each job, with DIR in the place of the file's folder.
func load(t testing.TB, text string) (string, error) {
	dir := t.TempDir()
	path := filepath.Join(dir, "workers.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	jobs, err := Load(path, func(name string) string { return "/process/" + name })
	var lines []string
	for _, job := range jobs {
		if job.Err != nil {
			lines = append(lines, fmt.Sprintf("%s: %v", job.Name, job.Err))
		} else {
			lines = append(lines, fmt.Sprint(strings.Join(job.Args, " "), " ", job.Env, job.Ignored))
		}
	}
	return strings.NewReplacer(dir, "DIR", strings.ReplaceAll(dir, "/", "%2F"), "DIR").Replace(strings.Join(lines, "\n")), err
}

var jobsOfFiles = map[string]string{
	`archive = {target = "a", files = ["x/ca.pem"], env.AWS_CA_BUNDLE = "ca.pem"}
	 trial-restore = {files = ["y/ca.pem", "/key"], flags = "--identity=key", env.GOMEMLIMIT = "1GiB"}`: `
		archive run DIR/a --standby map[AWS_CA_BUNDLE:DIR/x/ca.pem] []
		archive verify DIR/a --every 24h --identity=/key map[AWS_CA_BUNDLE:DIR/y/ca.pem GOMEMLIMIT:1GiB] []`,
	`archive = {target = "s3://b", flags = "--encrypt-to k", hosts = ["far"]}
	 trial-restore.elsewhere = true`: `archive run s3://b --standby --encrypt-to k map[] []`,
	`topup = {target = "https://a", flags = "--name secret"}`: `
		topup worker --processor https://a --secret-file DIR/secrets/topup --name secret map[] []`,
	`webhook = {target = "https://a", files = ["w/secret", "w/ca.pem"], env.SSL_CERT_DIR = ".:/etc/x"}`: `
		sink webhook --url https://a --name webhook --secret-file DIR/w/secret map[SSL_CERT_DIR:DIR/w:/etc/x] []`,
	`nats = {target = "a", flags = "--broker-ca ca.crt --broker-cert ./worker.crt", env = {BALLAST_CERT = "c", BALLAST_KEY = "k"}}`: `
		sink nats --url a --name nats --broker-ca /process/BALLAST_CA --broker-cert DIR/c map[BALLAST_CERT:DIR/c BALLAST_KEY:DIR/k] []`,
	`postgres = {target = "sslrootcert = 'ca.pem' sslkey=/k passfile=p", files = ["x/ca.pem"], env.PGSSLROOTCERT = "system"}`: `
		sink postgres --connect sslrootcert='DIR/x/ca.pem' sslkey=/k passfile='DIR/p' --create-if-missing map[PGSSLROOTCERT:system] []`,
	`postgres.target = "postgres://a/b?sslcert=c&sslrootcert=system"`: `
		sink postgres --connect postgres://a/b?sslcert=DIR%2Fc&sslrootcert=system --create-if-missing map[] []`,
	`mail = {command = ["sink", "webhook", "--name", "mail"], env_prefix = "MAIL_"}`: `
		sink webhook --name mail map[BALLAST_WEBHOOK_SECRET:s] [MAIL_TZ]`,
	`kafka = {target = "a:1", topic = "b"}
	 nats = {target = "a", env.BALLAST_CERT = "c"}
	 postgres.target = "host=a"`: `
		kafka: unknown key kafka.topic: expected target, flags, env, files or hosts
		nats: env: give both BALLAST_CERT and BALLAST_KEY, or neither
		sink postgres --connect host=a --create-if-missing map[] []`,
}

func TestJobs(t *testing.T) {
	t.Setenv("MAIL_BALLAST_WEBHOOK_SECRET", "s")
	t.Setenv("MAIL_TZ", "UTC")
	for text, want := range jobsOfFiles {
		if got, err := load(t, text); err != nil || got != strings.ReplaceAll(strings.TrimSpace(want), "\t", "") {
			t.Errorf("%s\ngot %v\n%s", text, err, got)
		}
	}
}

func TestMistakesThatBelongToNoWorker(t *testing.T) {
	for text, want := range map[string]string{
		``:                              "no section to run",
		`webhooks.target = "https://a"`: "unknown section",
		`"../a".command = ["sink", "webhook", "a"]`: "unknown section",
		`a.command = ["credit", "ann", "1"]`:        "a worker's command",
		`webhook.target = hush`:                     "line 1",
	} {
		_, err := load(t, text)
		wantError(t, err, want)
	}
}

func TestAVariableThatASectionCannotHaveIsRefusedEverywhere(t *testing.T) {
	for _, name := range []string{"GOMEMLIMIT", "TZ", "HOME", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "PGHOST"} {
		stored := Sections{"postgres": {Target: "service=books", Env: map[string]string{name: "hush"}}}
		wantError(t, stored.CheckEnv(), name)
		text, err := toml.Marshal(stored)
		if err != nil {
			t.Fatal(err)
		}
		_, err = readWorkers(t, string(text))
		wantError(t, err, name)
		if got, _ := load(t, string(text)); !strings.HasPrefix(got, "postgres: env: ") || !strings.Contains(got, name) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func FuzzLoad(f *testing.F) {
	for text := range jobsOfFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if jobs, err := load(t, text); err == nil && jobs == "" {
			t.Error("there is neither a job nor an error")
		}
	})
}
