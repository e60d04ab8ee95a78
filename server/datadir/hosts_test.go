package datadir

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestHostsAreStored(t *testing.T) {
	dir := mustInit(t)
	d, err := Open(dir)
	must(t, err)
	t.Cleanup(func() { _ = d.Close() })
	if hosts, err := ReadHosts(dir); hosts != nil || err != nil {
		t.Fatalf("a new directory: %v, %v", hosts, err)
	}
	want := map[string][]string{"node-1.bank.test": {"10.0.0.1", "fd00::1"}}
	must(t, d.WriteHosts(want))
	if d.WriteHosts(map[string][]string{strings.Repeat("n", maxRecord): nil}) == nil {
		t.Error("a record was written that is too large to be read")
	}
	if hosts, err := ReadHosts(dir); err != nil || !maps.EqualFunc(hosts, want, slices.Equal) {
		t.Fatalf("stored %v, found %v, %v", want, hosts, err)
	}
	data, err := os.ReadFile(filepath.Join(dir, hostsName))
	must(t, err)
	const golden = "ballast hosts 1\n" + `{"hosts":{"node-1.bank.test":["10.0.0.1","fd00::1"]}}` + "\ncrc32c "
	if !strings.HasPrefix(string(data), golden) {
		t.Errorf("the format has changed: %q", data)
	}
	must(t, os.WriteFile(filepath.Join(dir, hostsName), []byte(strings.Replace(string(data), "10.", "11.", 1)), fileMode))
	if hosts, err := ReadHosts(dir); err == nil || hosts != nil {
		t.Fatalf("a damaged file: %v, %v", hosts, err)
	}
}
