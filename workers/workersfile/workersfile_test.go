package workersfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/workerkind"
)

func readWorkers(t *testing.T, text string) (Sections, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "workers.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(path, func(_, _ []string) error { return nil })
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "hush") {
		t.Errorf("got %v, want an error with %q and without a secret", err, text)
	}
}

func TestMistakesInTheWorkersAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		`webhooks.target = "https://a"`:        "unknown section",
		`webhook.url = "https://a"`:            "unknown key webhook.url",
		`[webhook]`:                            "target is missing",
		`topup.target = "http://shop.example"`: "--allow-http",
		`topup = {target = "https://a", flags = "--authorization-file hush"}`: "to the files list",

		`archive = {target = "/a", env.SSL_CERT_FILE = "a"}`:   "to the files list",
		`archive = {target = "/a", elsewhere = true}`:          "a plan takes only",
		`archive.target = "backups"`:                           "absolute path",
		`archive.target = "s3://backups"`:                      "AWS_ACCESS_KEY_ID",
		`archive = {target = "/a", flags = "--encrypt-to k"}`:  "--identity",
		`archive = {target = "/a", hosts = ["a", "a"]}`:        "named twice",
		`archive = {target = "/a", files = ["ca.crt"]}`:        "is taken",
		`kafka.target = "kafka.example"`:                       "host:port",
		`kafka.target = "kafka.example:9092"`:                  "--tls",
		`nats.target = "tls://me:hush@nats.example"`:           "--password-file",
		`kafka = {target = "a:1", flags = "--tls --user b"}`:   "--sasl",
		`nats = {target = "tls://a", flags = "--subject=a.*"}`: "--subject",
		`nats = {target = "tls://a", flags = "--broker-ca b"}`: "to the files list",
		`nats = {target = "tls://a", flags = "--nkey-file b"}`: "to the files list",
		`nats = {target = "tls://a", flags = "--in-flight 0"}`: "--in-flight",
		`postgres.target = "host=a password=hush"`:             "PGPASSWORD",
		`postgres.target = "postgres://me:hush@a/b"`:           "PGPASSWORD",
		`postgres = {target = "a", env = {PGPASSWORD = hush}}`: "line 1",
		`postgres = {target = "a", env = {PGPASSWORD = ""}}`:   "is empty",
		`postgres = {target = "a", env = {A = "hush\nB=c"}}`:   "control character",
		`postgres = {target = "a", env = {BALLAST_KEY = "k"}}`: "reserved",
	} {
		_, err := readWorkers(t, text)
		wantError(t, err, want)
	}
}

func TestEveryKindHasATargetCheck(t *testing.T) {
	for _, k := range workerkind.Kinds {
		if targetChecks[k.Name] == nil {
			t.Errorf("%s has no row in targetChecks", k.Name)
		}
	}
}
