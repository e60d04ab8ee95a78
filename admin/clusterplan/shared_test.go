package clusterplan

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

func appendTo(t *testing.T, out, name, text string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(out, name), []byte(files(t, out)[name]+text+"\n"), 0o600))
}

func wantValue(t *testing.T, out, folder, key, want string) {
	t.Helper()
	values, err := ParseConfig(files(t, out)[folder+"/"+ConfigFile])
	if err != nil || values[key] != want {
		t.Errorf("%s has %s = %q, %v; want %q", folder, key, values[key], err, want)
	}
}

func TestANewHostInheritsTheEditsOfAnOlderPlan(t *testing.T) {
	out := t.TempDir()
	for _, f := range replan(t, out, nil, "a", "b", "c").Folders {
		appendTo(t, out, f.Name+"/"+ConfigFile, "# ours\nlog_level = 'warn'\nredis_address = '"+f.Host+":7441'")
	}
	must(t, os.Remove(filepath.Join(out, sharedFile)))
	appendTo(t, out, "bank-1/"+ConfigFile, "disk_low = 0\nwithdrawn_certificates = '''\noperator/anna,\nwriter/shop'''")
	appendTo(t, out, "bank-2/"+ConfigFile, `withdrawn_certificates = "operator/bob"`)
	for _, f := range replan(t, out, nil, "a", "d", "c").Folders {
		wantValue(t, out, f.Name, WithdrawnKey, "operator/anna,writer/shop,operator/bob")
		wantValue(t, out, f.Name, "log_level", "warn")
		wantValue(t, out, f.Name, "redis_address", f.Host+":7441")
	}
	wantValue(t, out, "bank-1", "disk_low", "0")
	wantValue(t, out, "bank-4", "disk_low", "")
	if again := replan(t, out, nil, "a", "d", "c"); again.Changed || !strings.Contains(files(t, out)["bank-1/"+ConfigFile], "# ours") {
		t.Error("a repeat has changed the plan, or a comment is lost")
	}

	must(t, os.WriteFile(filepath.Join(out, sharedFile), nil, 0o600))
	replan(t, out, nil, "a", "d", "c")
	wantValue(t, out, "bank-1", WithdrawnKey, "")
	wantValue(t, out, "bank-1", "log_level", "")
}

func TestAnEditOfACopiedLineIsKept(t *testing.T) {
	out := t.TempDir()
	appendTo(t, out, sharedFile, "log_level = 'warn'\nwithdrawn_certificates = 'operator/anna'")
	replan(t, out, nil, "a", "b")
	edited := strings.NewReplacer("warn", "debug", "anna", "anna,operator/bob").Replace(files(t, out)["bank-1/"+ConfigFile])
	must(t, os.WriteFile(filepath.Join(out, "bank-1", ConfigFile), []byte(edited), 0o600))
	replan(t, out, nil, "a", "b")
	wantValue(t, out, "bank-1", "log_level", "debug")
	wantValue(t, out, "bank-2", "log_level", "warn")
	wantValue(t, out, "bank-2", WithdrawnKey, "operator/anna,operator/bob")
}

func TestAWrongSharedConfigurationIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"data_dir = '/x'": "cannot be shared", "withdrawn_certificates = 'anna'": "ROLE/NAME", "a = [1]": "one string", "a": sharedFile,
		"redis_address = 'a:7441'": "names one host",
	} {
		out := t.TempDir()
		appendTo(t, out, sharedFile, text)
		_, err := Write(plan(out, "a", "b"))
		wantError(t, err, want)
	}
}

func TestAMisspeltWithdrawalCausesAWarning(t *testing.T) {
	out := t.TempDir()
	replan(t, out, nil, "a")
	must(t, RecordIssued(filepath.Join(out, authorityFolder), tlsauth.Identity{Role: tlsauth.Operator, Name: "anna"}))
	appendTo(t, out, sharedFile, "withdrawn_certificates = 'operator/anna,operator/ana'")
	if notes := replan(t, out, nil, "a").Notes; len(notes) != 1 || !strings.Contains(notes[0], "operator/ana ") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestAHostWithANameListensOnAllInterfaces(t *testing.T) {
	out := t.TempDir()
	replan(t, out, Workers{Archive: {Target: "/srv/archive"}}, "a.test", "10.0.0.2")
	wantValue(t, out, "bank-1", "listen_host", "0.0.0.0")
	wantValue(t, out, "bank-2", "listen_host", "")
	if env := files(t, out)["bank-1/workers/workers.toml"]; !strings.Contains(env, "0.0.0.0:7451") {
		t.Errorf("the archiver has %s", env)
	}
}

func TestARepeatNeedsOnlyWhatChanges(t *testing.T) {
	o := Options{Out: t.TempDir(), Hosts: []string{"c", "d"}, Now: time.Now()}
	_, err := Write(o)
	wantError(t, err, "--name and --hosts")
	replan(t, o.Out, nil, "a", "b")
	r, err := Write(o)
	must(t, err)
	wantLayout(t, r, "bank-3 c", "bank-4 d")
}

// FuzzCopiedLine checks that any value survives its copy, and that the line can be removed.
func FuzzCopiedLine(f *testing.F) {
	for _, value := range []string{"", "a\nb", `"""`, "'''", copiedMark} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		value = strings.ToValidUTF8(value, "")
		line := copied(assignment("key", value)) + "\n"
		if values, err := ParseConfig(line); err != nil || values["key"] != value {
			t.Fatalf("%q is read as %q, %v", line, values, err)
		}
		c := configuration{text: line + "other = 1\n"}
		c.remove("key")
		if c.text != "other = 1\n" || !isCopied(line) {
			t.Fatalf("%q is not recognised, or leaves %q", line, c.text)
		}
	})
}

const writers = "oidc_writer_groups"

// sharing returns a plan whose three members share a right, a port and a withdrawal.
func sharing(t *testing.T) string {
	t.Helper()
	out := t.TempDir()
	appendTo(t, out, sharedFile, writers+" = 'all'\nredis_address = ':7441'\nwithdrawn_certificates = 'operator/anna'")
	replan(t, out, nil, "a", "b", "c")
	return out
}

// replaceLine replaces the line of a key in the members' own files.
func replaceLine(t *testing.T, out, key, line string, folders ...string) {
	t.Helper()
	for _, folder := range folders {
		c := configuration{text: files(t, out)[folder+"/"+ConfigFile]}
		c.remove(key)
		must(t, os.WriteFile(filepath.Join(out, folder, ConfigFile), []byte(c.text+line+"\n"), 0o600))
	}
}

func TestANarrowedRightStaysNarrow(t *testing.T) {
	for line, want := range map[string]string{writers + " = 'few'": "few", writers + " = ''": "", "": ""} {
		for _, edited := range [][]string{{"bank-1", "bank-2", "bank-3"}, {"bank-1", "bank-3"}} {
			out := sharing(t)
			replaceLine(t, out, writers, line, edited...)
			for _, f := range replan(t, out, nil, "a", "d", "c").Folders {
				wantValue(t, out, f.Name, writers, want)
			}
		}
	}
}

func TestADeletedCopyNeverReturnsSilently(t *testing.T) {
	out := sharing(t)
	replaceLine(t, out, WithdrawnKey, "", "bank-1", "bank-2", "bank-3")
	if notes := replan(t, out, nil, "a", "b", "c").Notes; !strings.Contains(strings.Join(notes, " "), "put back") {
		t.Errorf("the notes are %q", notes)
	}
	wantValue(t, out, "bank-1", WithdrawnKey, "operator/anna")
	replaceLine(t, out, writers, "", "bank-2")
	_, err := Write(plan(out, "a", "b", "c"))
	wantError(t, err, "all members share that key")
}

func TestALostSharedFileIsRebuilt(t *testing.T) {
	out := sharing(t)
	must(t, os.Remove(filepath.Join(out, sharedFile)))
	for _, f := range replan(t, out, nil, "a", "d", "c").Folders {
		wantValue(t, out, f.Name, WithdrawnKey, "operator/anna")
		wantValue(t, out, f.Name, "redis_address", f.Host+":7441")
	}
}

func TestAWithdrawnWorkerGetsANewNameAndKey(t *testing.T) {
	out := t.TempDir()
	replan(t, out, Workers{"topup": {Target: "https://shop.example"}}, "a")
	const worker = "bank-1/workers/worker"
	for _, step := range [][2]string{{"worker/bank-1", "bank-1-2"}, {"worker/bank-1,worker/bank-1-2,member/bank-1", "bank-1-3"}} {
		oldKey := files(t, out)[worker+".key"]
		must(t, os.WriteFile(filepath.Join(out, sharedFile), []byte(assignment(WithdrawnKey, step[0])), 0o600))
		replan(t, out, nil, "a")
		chain, err := readCertificates(filepath.Join(out, worker+".crt"))
		must(t, err)
		if id, err := tlsauth.FromCertificate(chain[0]); err != nil || id.Name != step[1] || files(t, out)[worker+".key"] == oldKey {
			t.Errorf("the worker is %v, %v; want %s with a new key", id, err, step[1])
		}
		if again := replan(t, out, nil, "a"); again.Changed || len(again.Notes) > 0 {
			t.Errorf("a repeat changes the plan, or says %q", again.Notes)
		}
	}
}
