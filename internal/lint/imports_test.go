package lint

import (
	"slices"
	"strings"
	"testing"
)

// rule says what packages must not depend on, directly or through others. Tests of a package are
// free.
type rule struct {
	folder string   // of the module; the rule holds for it and for what is below it
	except []string // but not for these
	direct bool     // look at the package's own imports only

	folders []string // forbidden: these folders of the module and what is below them
	paths   []string // forbidden: these packages of the standard library and other modules and what is below them
	// only forbids all folders of the module but these.
	only []string
	// onlyStdlib forbids everything but the standard library, the folder itself and allow.
	onlyStdlib bool
	allow      []string

	why string
}

// commands are the packages with commands of ballast. The first is what they share.
var commands = []string{
	"cmd/ballast/internal/cli", "cmd/ballast/internal/archivecmd", "cmd/ballast/internal/certscmd", "cmd/ballast/internal/clustercmd",
	"cmd/ballast/internal/devcmd", "cmd/ballast/internal/rediscmd", "cmd/ballast/internal/workercmd",
}

// brokerLibraries are the clients of Kafka and NATS.
var brokerLibraries = []string{"github.com/twmb", "github.com/nats-io"}

var rules = []rule{
	{
		folder: "internal", only: []string{"internal", "proto"},
		why: "internal/ is the bottom layer: put a package that needs more beside its owner",
	},
	{
		folder: "views", only: []string{"views", "client", "internal", "proto"},
		why: "the command line and the doors show the same things, so a view knows neither",
	},
	{
		folder: "admin", folders: []string{"fsm", "server", "transport", "migrate"}, allow: []string{"server/config/keyinfo"},
		why: "it works on a cluster from outside, like any caller",
	},
	{folder: "server/config/keyinfo", onlyStdlib: true, why: "tools that configure members link it"},
	{
		folder: "migrate", only: []string{"migrate", "views", "doors/redis", "client", "internal", "proto"},
		why: "it brings balances in as a caller, and reads keys and scripts as the Redis door does",
	},
	{
		folder: "workers", folders: []string{"fsm", "server", "transport", "admin", "migrate"},
		why: "a worker runs beside the cluster, as a caller",
	},
	{
		folder: "workers", except: []string{"workers/workersfile"}, direct: true, folders: []string{
			"workers/archiver", "workers/kafka", "workers/nats", "workers/pgsink", "workers/topups", "workers/webhook",
		}, why: "workers share code through the packages workers and broker, and know nothing of each other",
	},
	{folder: "cmd/ballastd", paths: brokerLibraries, why: "a member talks to no broker; only ballast sink does"},
	{folder: "fsm/page", onlyStdlib: true, allow: []string{"internal/prefault"}, why: "a leaf: pages know no money, no raft, no network"},
	{
		folder: "fsm/format", onlyStdlib: true, allow: []string{"fsm/page", "internal/limits", "internal/opid", "internal/prefault"},
		why: "operations, results and entries know no state",
	},
	{
		folder: "fsm/format", direct: true, paths: []string{"os", "net", "context", "math/rand", "hash/maphash", "io/fs"},
		why: "every member must check and encode alike",
	},
	{
		folder: "fsm/ledger", onlyStdlib: true,
		allow: []string{"fsm/format", "fsm/page", "internal/limits", "internal/opid", "internal/prefault"},
		why:   "pure accounting: the same on every member, whatever carries it",
	},
	{
		folder: "fsm/ledger", direct: true, paths: []string{"os", "net", "context", "math/rand", "hash/maphash", "io/fs"},
		why: "no clock, disk, goroutine or chance in what every member must compute alike",
	},
	{
		folder: "fsm/ledger/internal/ids", onlyStdlib: true,
		allow: []string{"fsm/format", "fsm/page", "internal/limits", "internal/opid", "internal/prefault"},
		why:   "it remembers answers, and knows no rule about money",
	},
	{
		folder: "fsm/proposal", onlyStdlib: true, allow: []string{
			"fsm/sinks", "fsm/tokens", "fsm/codenames", "fsm/format", "fsm/page", "internal/limits", "internal/opid", "internal/prefault",
		},
		why: "a codec: bytes to operations and back",
	},
	{
		folder: "server/census", direct: true, folders: []string{"fsm", "snapshots", "server/commit", "server/leader"},
		why: "it names the few things that it needs; server/node wires them",
	},
	{
		folder: "views/doctor", folders: []string{"client"},
		why: "a judgement on what it is told; the command line asks",
	},
	{
		folder: "fsm/codenames", onlyStdlib: true, allow: []string{"fsm/page", "internal/limits", "internal/prefault"},
		why: "part of the replicated state",
	},
	{folder: "fsm/upkeep", onlyStdlib: true, allow: []string{"fsm/page", "internal/prefault"}, why: "part of the replicated state"},
	{folder: "fsm/tokens", onlyStdlib: true, allow: []string{"fsm/page", "internal/prefault"}, why: "part of the replicated state"},
	{folder: "fsm/roster", onlyStdlib: true, allow: []string{"fsm/page", "internal/prefault"}, why: "part of the replicated state"},
	{
		folder: "fsm/sinks", onlyStdlib: true, allow: []string{"fsm/page", "internal/limits", "internal/prefault"},
		why: "part of the replicated state",
	},
	{
		folder: "fsm", folders: []string{"transport", "server", "client", "snapshots", "cmd"}, paths: []string{"google.golang.org/grpc"},
		why: "the state machine is told what to do; it does not know how that reached it",
	},
	{
		folder: "transport", folders: []string{"fsm", "server", "client", "proto/ballast"},
		why: "the transport carries bytes; it knows nothing of money",
	},
	{
		folder: "server/logstore", folders: []string{"fsm", "server", "client", "transport"}, paths: []string{"google.golang.org/grpc"},
		why: "the log store keeps bytes; it knows nothing of money",
	},
	{folder: "snapshots/pull", folders: []string{"fsm", "server", "transport", "internal"}, why: "shared by snapshots and the transport"},
	{
		folder: "snapshots", except: []string{"snapshots/marks", "snapshots/backup"},
		folders: []string{"fsm/format", "fsm/ledger", "server", "client"}, why: "snapshots keep pages; they know nothing of money",
	},
	{
		folder: "snapshots/backup", except: []string{"snapshots/backup/content"}, onlyStdlib: true,
		why: "a format: the command line reads it too",
	},
	{
		folder: "snapshots/backup/content", folders: []string{"server", "client", "transport"},
		why: "it works on what it is given; server/node wires it",
	},
	{
		folder: "server/integrity/repair", folders: []string{"server", "client", "transport"},
		why: "repair works on what it is given; server/node wires it",
	},
	{
		folder: "client", only: []string{"client", "internal", "proto/ballast"},
		paths: append([]string{"github.com/hashicorp/raft", "github.com/jackc", "github.com/spf13"}, brokerLibraries...),
		why:   "callers import the client: it must not bring the server or the command line along",
	},
	{
		folder: "server", except: []string{"server/node", "server/config"}, folders: []string{"server/node", "cmd", "client"},
		why: "server/node is the one place that wires a running member",
	},
	{
		folder: "server", except: []string{
			"server/node", "server/offline", "server/config", "server/logstore", "server/diskpolicy", "server/integrity", "server/census",
		},
		folders: []string{"server/datadir", "server/logstore"}, paths: []string{"github.com/hashicorp/raft-boltdb"},
		why: "only the parts that look after a member's disk know its files",
	},
	{
		folder: "server/health", folders: []string{"server/status", "server/leader", "server/operator", "transport"},
		why: "it finds out whether members work; server/status reports the results",
	},
	{
		folder: "server/config", direct: true, folders: []string{"server/node", "server/logstore", "client"},
		why: "it reads a file; server/node acts on it",
	},
	{folder: "server/datadir", folders: []string{"server", "fsm", "transport", "client"}, why: "it knows the folders, not their contents"},
	{
		folder: "doors", folders: []string{"server", "fsm", "transport", "snapshots", "cmd"}, paths: []string{"github.com/hashicorp/raft"},
		why: "a door translates for the client library: it has no rules of its own about money, and judges nobody",
	},
	{
		folder: "server/commit", direct: true, folders: []string{"fsm/ledger"},
		why: "it carries operations and results (fsm/format), and knows no rule about money",
	},
	{folder: "server/outcome", folders: []string{"server", "fsm", "transport"}, why: "every part of the server makes its errors with it"},
	{
		folder: "server/cluster", folders: []string{
			"server/commit", "server/leader", "server/money", "server/operator", "server/status", "transport",
		}, why: "it tells who the members are, whoever asks",
	},
	{
		folder: "server/commit", folders: []string{
			"server/leader", "server/money", "server/operator", "server/status", "server/grpcserver", "transport",
		},
		why: "it commits what it is given; the services and the leader's duties use it",
	},
	{
		folder: "server/leader", folders: []string{"server/money", "server/operator", "server/status", "server/grpcserver", "transport"},
		why: "a leader does its duties whether or not anybody calls",
	},
	{
		folder: "server/money", folders: []string{"server/leader", "server/operator", "server/status", "transport"},
		why: "payments know nothing of running a cluster",
	},
	{
		folder: "cmd/ballast", folders: []string{"fsm", "server", "transport"}, paths: []string{"github.com/hashicorp/raft"},
		allow: []string{"server/config/keyinfo"}, why: "the command line is one more client",
	},
	{
		folder: "", except: []string{"cmd", "tests", "tools"}, direct: true, paths: []string{"github.com/spf13/cobra"},
		why: "only cmd/ has commands: other packages take options and return results",
	},
	{
		folder: "cmd/ballast/internal", direct: true, folders: commands[1:],
		why: "commands share code through cli; only package main puts them together",
	},
	{
		folder: "cmd/ballastd", paths: []string{"github.com/yuin/gopher-lua", "github.com/alicebob"},
		why: "no Lua runs in a member; only the command line tries scripts",
	},
	{folder: "proto", only: []string{"proto"}, why: "the wire depends on nothing of ours"},
	{
		folder: "archive", folders: []string{"server", "transport"},
		why: "it works on what it is given; the programs wire it",
	},
	{folder: "internal/moneywire", onlyStdlib: true, why: "callers import it with the client, and the server knows no client"},
	{
		folder: "", except: []string{"internal/csvtext", "migrate/table", "tests", "tools", "internal/testing"},
		direct: true, paths: []string{"encoding/csv"}, why: "CSV is written with internal/csvtext, so that users' text is never a formula",
	},
	{folder: "internal/guard", onlyStdlib: true, why: "asked from everywhere"},
	{
		folder: "", except: []string{"tests", "internal/testing", "cmd", "tools", "server/servertest", "server/node/testmember"},
		direct: true, folders: []string{"internal/testing", "tests", "cmd", "server/servertest", "server/node/testmember"},
		why: "what ships does not depend on what tests it",
	},
}

func TestImportsRunOneWay(t *testing.T) {
	packages := load(t)
	matched := map[string]bool{}
	for _, r := range rules {
		for _, p := range packages {
			if !p.under(r.folder) || slices.ContainsFunc(r.except, p.under) {
				continue
			}
			matched[r.folder] = true
			imports := p.Deps
			if r.direct {
				imports = p.Imports
			}
			for _, path := range imports {
				if r.forbids(path) {
					t.Errorf("%s imports %s (directly or through another): %s", p.folder(), short(path), r.why)
				}
			}
		}
	}
	for _, r := range rules {
		if !matched[r.folder] {
			t.Errorf("no package below %s was looked at: has it moved?", r.folder)
		}
	}
}

func (r rule) forbids(path string) bool {
	own, inModule := strings.CutPrefix(path, module+"/")
	in := func(folder string) bool { return below(own, folder) }
	switch {
	case !inModule && r.onlyStdlib:
		return !stdlib(path)
	case !inModule:
		return slices.ContainsFunc(r.paths, func(p string) bool { return below(path, p) })
	case r.only != nil:
		return !slices.ContainsFunc(r.only, in)
	case r.onlyStdlib:
		return !in(r.folder) && !slices.ContainsFunc(r.allow, in)
	}
	return slices.ContainsFunc(r.folders, in) && !slices.ContainsFunc(r.allow, in)
}

func below(path, folder string) bool { return path == folder || strings.HasPrefix(path, folder+"/") }

func stdlib(path string) bool { return !strings.Contains(strings.SplitN(path, "/", 2)[0], ".") }

func TestRulesForbid(t *testing.T) {
	find := func(folder string, direct bool) rule {
		for _, r := range rules {
			if r.folder == folder && r.direct == direct {
				return r
			}
		}
		t.Fatalf("no rule for %s", folder)
		return rule{}
	}
	for _, c := range []struct {
		r    rule
		path string
		want bool
	}{
		{find("fsm/page", false), "os", false},
		{find("fsm/page", false), "github.com/hashicorp/go-hclog", true},
		{find("fsm/page", false), module + "/fsm/ledger", true},
		{find("fsm/ledger", false), module + "/fsm/page", false},
		{find("fsm/ledger", false), module + "/fsm", true},
		{find("fsm/ledger", true), "os", true},
		{find("fsm/ledger", true), "encoding/binary", false},
		{find("fsm", false), "google.golang.org/grpc/status", true},
		{find("fsm", false), module + "/transport", true},
		{find("fsm", false), module + "/fsm/ledger", false},
		{find("client", false), "google.golang.org/grpc/internal/transport", false},
		{find("client", false), module + "/server", true},
		{find("internal", false), module + "/client", true},
		{find("internal", false), module + "/proto/ballast/v1", false},
		{find("internal", false), "google.golang.org/grpc", false},
	} {
		if got := c.r.forbids(c.path); got != c.want {
			t.Errorf("rule for %s, import of %s: forbidden %v, wanted %v", c.r.folder, c.path, got, c.want)
		}
	}
}
