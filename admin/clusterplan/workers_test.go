package clusterplan

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/workers/workersfile"
)

const allWorkers = `
archive = {target = "s3://backups/bank", env = {AWS_ACCESS_KEY_ID = "id", AWS_SECRET_ACCESS_KEY = "hush"}}
webhook.target = "https://shop.example/events"
topup.target = "https://shop.example/pay"
postgres = {target = "host=db.example", env = {PGPASSWORD = "hush"}}
`

func readWorkers(t *testing.T, text string) (Workers, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "workers.toml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return workersfile.Read(path, func(_, _ []string) error { return nil })
}

func planWith(t *testing.T, out, text string) Result {
	t.Helper()
	workers, err := readWorkers(t, text)
	must(t, err)
	o := three(out)
	o.Workers = workers
	result, err := Write(o)
	must(t, err)
	return result
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "hush") {
		t.Errorf("got %v, want an error with %q and without a secret", err, text)
	}
}

func TestEachHostHasOneCertificateAndOnlyItsOwnSections(t *testing.T) {
	out := t.TempDir()
	var got []string
	for _, f := range planWith(t, out, allWorkers).Folders {
		dir := filepath.Join(out, f.Name, WorkersFolder)
		id, _ := identityIn(filepath.Join(dir, "worker.crt"))
		got = append(got, id.Path())
		for _, w := range f.Workers {
			got = append(got, w.Name)
		}
		own := fmt.Sprint(files(t, dir))
		for section, secret := range map[string]string{"postgres": "PGPASSWORD", "webhook": "/events", "topup": files(t, out)["secrets/topup"]} {
			if strings.Contains(own, secret) != f.Has(section) {
				t.Errorf("%s has the section %s: %v, but not so its secret", f.Name, section, f.Has(section))
			}
		}
		if strings.Contains(own, "elsewhere = true") != (f.Name == "acme-1") {
			t.Errorf("the trial restore would run on the wrong hosts: %s", f.Name)
		}
	}
	want := strings.Fields(`worker/acme-1 archive webhook topup   worker/acme-2 archive trial-restore topup postgres
		worker/acme-3 trial-restore webhook postgres`)
	if !slices.Equal(got, want) {
		t.Errorf("planned %q", got)
	}
	if keys := strings.Count(fmt.Sprint(files(t, out)), "BEGIN PRIVATE KEY"); keys != 8 {
		t.Errorf("the plan has %d certificates with a key, want 8", keys)
	}
	before := files(t, out)
	for name, content := range before {
		info, err := os.Stat(filepath.Join(out, name))
		must(t, err)
		for _, secret := range []string{"hush", "whsec_", "PRIVATE KEY"} {
			if strings.Contains(content, secret) && info.Mode().Perm() != 0o600 {
				t.Errorf("%s has a secret, and mode %v", name, info.Mode())
			}
		}
	}
	if before["secrets/webhook"] == before["secrets/topup"] || before["secrets/webhook"] != before["acme-3/workers/webhook/secret"] {
		t.Error("the signing secrets are not one for each worker")
	}
	without, err := Write(three(out))
	must(t, err)
	if without.Changed || planWith(t, out, allWorkers).Changed || !maps.Equal(before, files(t, out)) {
		t.Error("a second run changed the plan")
	}
}

func TestAHostWithoutAMemberGetsAndLosesAWorker(t *testing.T) {
	out := t.TempDir()
	for i, text := range []string{`trial-restore = {target = "/a", hosts = ["big"]}`, ""} {
		planWith(t, out, text)
		f, err := ReadFolder(filepath.Join(out, "acme-at-big"))
		must(t, err)
		if f.Peers != "" || len(f.Workers) != 1-i || exists(filepath.Join(out, f.Name, WorkersFolder)) != (i == 0) {
			t.Errorf("%q: %+v", text, f)
		}
	}
}

func TestAFurtherHostMovesNoWorker(t *testing.T) {
	out := t.TempDir()
	planWith(t, out, allWorkers)
	o := three(out)
	o.Hosts = append(o.Hosts, "10.0.0.4")
	grown, err := Write(o)
	must(t, err)
	if f := grown.Folders[3]; f.Name != "acme-4" || len(f.Workers) > 0 || !strings.HasSuffix(grown.Folders[0].Peers, ",10.0.0.4:7411") {
		t.Errorf("%+v", grown.Folders)
	}
}

func TestAnAddressCanChange(t *testing.T) {
	out := t.TempDir()
	planWith(t, out, allWorkers)
	o := three(out)
	edited := strings.Replace(files(t, out)[planFile], o.Hosts[0], "10.0.0.9", 1)
	must(t, os.WriteFile(filepath.Join(out, planFile), []byte(edited), 0o600))
	must(t, os.RemoveAll(filepath.Join(out, "acme-1")))
	o.Hosts[0] = "10.0.0.9"
	_, err := Write(o)
	must(t, err)
	for name, content := range files(t, out) {
		if strings.Contains(content, "10.0.0.1") {
			t.Errorf("%s has the old address", name)
		}
	}
}

func TestALateRunRenewsAllCertificatesAndNothingElse(t *testing.T) {
	out := t.TempDir()
	planWith(t, out, allWorkers)
	before := files(t, out)
	authority := filepath.Join(out, authorityFolder)
	offline := filepath.Join(t.TempDir(), "safe")
	must(t, os.Rename(authority, offline))
	if planWith(t, out, allWorkers).Changed || exists(authority) {
		t.Fatal("a run without the authority made another one")
	}
	o := three(out)
	o.Now = o.Now.Add(pki.DefaultLife * 3 / 4)
	_, err := Write(o)
	wantError(t, err, "put the folder named authority back")
	must(t, os.Rename(offline, authority))
	_, err = Write(o)
	must(t, err)
	for name, content := range files(t, out) {
		if due := filepath.Ext(name) == ".crt" && filepath.Base(name) != "ca.crt"; due != (content != before[name]) {
			t.Errorf("%s: want a change: %v", name, due)
		}
	}
}

func TestOnlyANewClusterMayForm(t *testing.T) {
	store := filepath.Join(t.TempDir(), "archive")
	f := Former{Dir: t.TempDir(), Now: time.Now()}
	f.plan = planWith(t, f.Dir, "").Plan
	founders := []string{"a/1", "b/1"}
	check := func() error { return f.checkFirstDay(t.Context(), founders) }
	wantError(t, check(), "no archive in a bucket") // a script may make the plan anew on each run

	f.workers = Workers{Archive: {Target: store}}
	wantError(t, check(), "the archive cannot be read")
	must(t, os.Mkdir(store, 0o700))
	wantError(t, check(), "no archive in a bucket") // the folder may be an empty mount point
	f.plan.InPlace = true
	must(t, check())
	f.plan.InPlace = false

	f.NewOn = f.Now.UTC().Format(time.DateOnly)
	f.Now = f.Now.Add(2 * freshFor)
	wantError(t, check(), "more than a day old")
	f.NewOn = f.Now.UTC().Format(time.DateOnly)
	must(t, check())

	must(t, os.Mkdir(filepath.Join(store, uuid.New().String()+".0"), 0o700))
	wantError(t, check(), "the archive has a cluster")
	f.workers = nil

	must(t, f.record(founders))
	must(t, check())
	for _, earlier := range [][]string{{"a/1", "b/2"}, nil} {
		must(t, f.record(earlier))
		wantError(t, check(), "this cluster existed")
	}
	must(t, os.WriteFile(filepath.Join(f.Dir, formedFile), nil, 0o600))
	wantError(t, check(), "this cluster existed")
}
