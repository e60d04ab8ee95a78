package runas

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyAServiceNamesItsUser(t *testing.T) {
	for _, c := range []struct {
		name  string
		uid   int
		signs string // variables and files that exist
		want  bool
	}{
		{"the package's service", 997, "NOTIFY_SOCKET /run/systemd/system", true},
		{"a command under runuser", 997, "/run/systemd/system", true},
		{"a system user under another supervisor", 120, "", true},
		{"a service under an ordinary user", 1500, "NOTIFY_SOCKET /run/systemd/system", true},
		{"a container that boots systemd", 997, "/run/.containerenv /run/systemd/system", true},
		{"ballast dev", 1000, "/run/systemd/system", false},
		{"root", 0, "NOTIFY_SOCKET /run/systemd/system", false},
		{"Docker", 999, "/.dockerenv", false},
		{"Podman, which passes systemd's socket on", 65532, "NOTIFY_SOCKET /run/.containerenv", false},
		{"a pod", 999, "KUBERNETES_SERVICE_HOST", false},
	} {
		has := func(sign string) bool { return slices.Contains(strings.Fields(c.signs), sign) }
		getenv := func(name string) string { return map[bool]string{true: "set"}[has(name)] }
		if got := readerIsAnotherUser(c.uid, getenv, has); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestCommandsNameTheUser(t *testing.T) {
	defer func(real func() string) { serviceUser = real }(serviceUser)
	for name, want := range map[string]string{"billing": "runuser -u billing -- ballastd init", "": "ballastd init"} {
		serviceUser = func() string { return name }
		if got := Member("ballastd init"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
		if got := Remote("ballastd init"); !strings.HasPrefix(got, "runuser -u ballast -- ballastd init (") {
			t.Errorf("advice for another host depends on the local user %q: %s", name, got)
		}
	}
}
