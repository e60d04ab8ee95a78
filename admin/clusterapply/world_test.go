package clusterapply

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

var must = testcheck.Must

// world has a plan, and stand-ins for its hosts and its cluster. tests/lab has real ones.
type world struct {
	t        *testing.T
	dir      string
	machines map[string]*machine
	members  []string
	leader   string
	options  Options
	consent  Consent
	// clusterVersion is the version in force, or 0 for the one with the role worker. The
	// programs support one more.
	clusterVersion uint32
	// events are the changes, in order. Machines are called by their numbers.
	events []string
	said   strings.Builder
	// onEvent is called after each change.
	onEvent func(event string)
	// workersFail is the result of waiting for the workers.
	workersFail error
	// reports are the workers' reports.
	reports []*ballastv1.Worker
	// owner owns the sinks, and refusesSinks is the result of a handover.
	owner        string
	refusesSinks error
}

func addressOf(number int) string { return fmt.Sprintf("127.0.114.%d", number) }

// newWorld returns a new plan for so many blank hosts.
func newWorld(t *testing.T, hosts int) *world {
	t.Helper()
	w := &world{t: t, dir: t.TempDir(), machines: map[string]*machine{}, consent: Consent{NewOn: time.Now().UTC().Format(time.DateOnly)}}
	o := clusterplan.Options{Name: "n", Out: w.dir, Now: time.Now()}
	for i := range hosts {
		o.Hosts = append(o.Hosts, addressOf(i+1))
	}
	must(t, failure(clusterplan.Write(o)))
	return w
}

func (w *world) host(number int) *machine { return w.at(addressOf(number)) }

func (w *world) at(address string) *machine {
	address, _, _ = strings.Cut(address, ":")
	if w.machines[address] == nil {
		w.machines[address] = &machine{w: w, address: address, files: map[string][]byte{}, fails: map[string]error{}}
	}
	return w.machines[address]
}

func (w *world) record(format string, args ...any) {
	w.events = append(w.events, strings.TrimSpace(fmt.Sprintf(format, args...)))
	if w.onEvent != nil {
		w.onEvent(w.events[len(w.events)-1])
	}
}

func (w *world) write(name, text string) {
	w.t.Helper()
	must(w.t, os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600))
}

func (w *world) read(name string) string {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, name))
	must(w.t, err)
	return string(text)
}

func (w *world) share(lines ...string) { w.write("members.toml", strings.Join(lines, "\n")) }

func (w *world) replan(workers clusterplan.Workers, hosts ...int) {
	w.t.Helper()
	o := clusterplan.Options{Out: w.dir, Now: time.Now(), Workers: workers}
	for _, number := range hosts {
		o.Hosts = append(o.Hosts, addressOf(number))
	}
	must(w.t, failure(clusterplan.Write(o)))
}

// copyPlan returns a copy of the plan as it is now.
func (w *world) copyPlan() string {
	w.t.Helper()
	dir := w.t.TempDir()
	must(w.t, filepath.WalkDir(w.dir, func(path string, entry os.DirEntry, err error) error {
		name := strings.TrimPrefix(path, w.dir)
		if err != nil || entry.IsDir() {
			return cmp.Or(err, os.MkdirAll(dir+name, 0o700))
		}
		return os.WriteFile(dir+name, []byte(w.read(name)), 0o600)
	}))
	return dir
}

// run does what the command does. It returns the steps.
func (w *world) run(plan func(context.Context, *Run) error) (steps []string, err error) {
	w.events = nil
	w.said.Reset()
	o := w.options
	o.Dir = w.dir
	o.Timeout = time.Minute
	o.cluster = w
	o.Say = func(text string) { w.said.WriteString(text + "\n") }
	o.Waiting = o.Say
	o.dial = func(_ context.Context, host string, _ bool) (agent, error) {
		if err := w.machines[host].fails["ssh"]; err != nil {
			return nil, err
		}
		return w.machines[host], nil
	}
	for number := range 9 { // former hosts are dialled at the same time
		w.host(number + 1)
	}
	r, err := Open(w.t.Context(), o)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err = plan(w.t.Context(), r); len(w.events) > 0 {
		w.t.Errorf("before the operator has agreed: %q", w.events)
	}
	for _, s := range r.Steps {
		steps = append(steps, s.Target+": "+s.Action)
	}
	if err != nil {
		return steps, err
	}
	return steps, r.Execute(w.t.Context())
}

func (w *world) apply() ([]string, error) {
	return w.run(func(ctx context.Context, r *Run) error { return r.PlanChanges(ctx, w.consent) })
}

func (w *world) mustApply() {
	w.t.Helper()
	must(w.t, failure(w.apply()))
}

// machine is a host.
type machine struct {
	w       *world
	address string
	// fails has the errors of methods, and of "ssh".
	fails map[string]error
	facts hostinstall.Facts
	ahead time.Duration
	// busyFor is how often the package manager is locked.
	busyFor int

	name  string
	files map[string][]byte
	// loaded is what the running workers have read.
	loaded string
	// hasOldUnits means that the workers run as in 0.14.0. stopped has the stopped sections.
	hasOldUnits bool
	stopped     []string
	// config is that of the running member.
	config map[string]string
	// The member runs, but does not answer, lags behind, or has a hole in its history.
	silent, lags, hasHole bool
	// problem says why the member could not start again.
	problem string
}

func (m *machine) record(format string, args ...any) {
	m.w.record(strings.TrimPrefix(m.address, "127.0.114.")+" "+format, args...)
}

// die cuts the power.
func (m *machine) die() { m.fails["ssh"], m.facts.Running = errors.New(m.address+": no route"), false }

func (m *machine) installed() hostinstall.Source { return hostinstall.Source{Files: m.files} }

// contentOf returns what the workers read only when they start.
func contentOf(s hostinstall.Source) (content string) {
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		if id, isCertificate := identityIn(s, name); isCertificate && strings.HasSuffix(name, "worker.crt") {
			content += id.Path()
		} else if strings.HasPrefix(name, "workers/") {
			content += string(s.Files[name])
		}
	}
	return content
}

func (m *machine) Survey(_ context.Context, s hostinstall.Source) (hostinstall.Facts, error) {
	f := m.facts
	f.Installed = hostinstall.Source{Folder: s.Folder, Files: maps.Clone(m.files)}
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		switch isWorkers := strings.HasPrefix(name, "workers/"); {
		case bytes.Equal(m.files[name], s.Files[name]):
		case !isWorkers:
			f.NewFiles = append(f.NewFiles, name)
		case m.files[name] != nil:
			f.NewWorkerFiles = append(f.NewWorkerFiles, name)
		}
	}
	f.Steps, f.Hostname = m.workerSteps(s), m.address
	for _, w := range s.Folder.Workers {
		has, wants := string(m.files["workers/workers.toml"]), string(s.Files["workers/workers.toml"])
		section := hostinstall.Section{Name: w.Name, New: !strings.Contains(has, "["+w.Name+"]"), Stopped: slices.Contains(m.stopped, w.Name)}
		if !section.New && has != wants {
			section.Changes = []string{"settings"}
		}
		f.Sections = append(f.Sections, section)
	}
	return f, m.fails["Survey"]
}

func (m *machine) workerSteps(s hostinstall.Source) []hostinstall.Step {
	step := func(action string) []hostinstall.Step {
		return []hostinstall.Step{{Unit: hostinstall.WorkersUnit, Action: action}}
	}
	switch planned := contentOf(s); {
	case m.hasOldUnits:
		return append(step(hostinstall.Started), hostinstall.Step{Unit: "ballast-topup", Action: hostinstall.Replaced})
	case planned == "" && m.loaded != "":
		return step(hostinstall.Removed)
	case planned != "" && m.loaded == "":
		return step(hostinstall.Started)
	case planned != m.loaded:
		return step(hostinstall.Restarted)
	}
	for name, content := range s.Files {
		if strings.HasSuffix(name, "worker.crt") && !bytes.Equal(content, m.files[name]) {
			return step("renewed")
		}
	}
	return nil
}

func (m *machine) Install(_ context.Context, u hostinstall.Update) error {
	if err := m.fails["Install"]; err != nil {
		return err
	}
	var done []string
	if u.Source.Folder.Peers != "" && len(u.Restart) == 0 {
		done = []string{"reload"}
	}
	for _, s := range m.workerSteps(u.Source) {
		if !u.MemberOnly {
			done = append(done, strings.Fields(cmp.Or(verbs[s.Action], "stop"))[0]+" "+s.Unit)
		}
	}
	if !u.MemberOnly {
		m.loaded, m.hasOldUnits, m.stopped = contentOf(u.Source), false, append(m.stopped, u.Stop...)
	}
	maps.Copy(m.files, u.Source.Files)
	m.reload()
	for _, unit := range u.Restart {
		m.facts.OldPrograms = slices.DeleteFunc(slices.Clone(m.facts.OldPrograms), func(old string) bool { return old == unit })
		if unit != hostinstall.MemberUnit {
			done = append(done, "restart "+unit)
		} else if u.Source.Folder.Peers != "" {
			m.name = u.Source.Folder.Name
			m.facts.Running = true
			m.config = u.Source.Config()
			m.silent = m.config["log_format"] == "broken"
			m.problem = ""
			m.facts.FilesChanged = time.Time{}
			done = append([]string{"start"}, done...)
		}
	}
	m.record("%s", strings.Join(done, ", "))
	return nil
}

func (m *machine) reload() {
	for _, key := range keyinfo.Reloaded {
		if m.config != nil && m.fails["reload"] == nil {
			m.config[key] = m.installed().Config()[key]
		}
	}
}

func (m *machine) Amend(_ context.Context, s hostinstall.Source) error {
	if err := m.fails["Amend"]; err != nil {
		return err
	}
	maps.Copy(m.files, s.Files)
	m.reload()
	m.record("gets %s", strings.Join(slices.Sorted(maps.Keys(s.Files)), " "))
	return nil
}

func (m *machine) InstallPackage(context.Context) (bool, error) {
	m.busyFor--
	if m.busyFor >= 0 {
		return true, nil
	}
	m.facts.NewPackage = ""
	m.record("package")
	return false, nil
}

func (m *machine) Retire(ctx context.Context, _ hostinstall.Source) error {
	if m.fails["Retire"] != nil { // it hangs
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Hour):
		}
	}
	m.facts.Running = false
	m.loaded = ""
	m.record("stop")
	return nil
}

func (m *machine) Restore(_ context.Context, request hostinstall.Restore, input io.Reader) (string, error) {
	backup, err := io.ReadAll(input)
	m.facts.Restored = request.Key
	m.record("restore %s %s", strings.Join(request.Args, " "), backup)
	m.w.found()
	return fmt.Sprint(request.Archive.Env), err
}

func (m *machine) CompleteRestore(context.Context) error {
	m.facts.Restored = ""
	return nil
}

func (m *machine) Stamp(_ context.Context, revision string) error {
	if m.fails["Stamp"] == nil {
		m.facts.Revision = revision
	}
	return m.fails["Stamp"]
}

func (m *machine) Clock(context.Context) (time.Time, error) {
	return time.Now().Add(m.ahead), m.fails["Clock"]
}
func (m *machine) Listen(context.Context, []string) error             { return m.fails["Listen"] }
func (m *machine) Probe(_ context.Context, p hostinstall.Probe) error { return m.fails[p.Address] }
func (m *machine) CheckSteady(context.Context, string) error          { return m.fails["CheckSteady"] }

func (*machine) Log(context.Context, string) (string, error) { return "the log's last line", nil }

func (*machine) Dial(context.Context, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
func (*machine) Close()                                         {}

// found makes a cluster of all running members.
func (w *world) found() {
	w.members = nil
	for _, address := range slices.Sorted(maps.Keys(w.machines)) {
		if m := w.machines[address]; m.facts.Running {
			w.members, m.facts.HasData = append(w.members, m.name), true
		}
	}
	w.leader = w.members[0]
}

func (w *world) Status(_ context.Context, address string) (*ballastv1.StatusResponse, error) {
	m := w.at(address)
	if !m.facts.Running || m.silent {
		return nil, errors.New("no answer")
	}
	s := &ballastv1.StatusResponse{Id: m.name, Name: m.name, Phase: ballastv1.Phase_PHASE_BLANK}
	if !m.facts.HasData {
		return s, nil
	}
	s.Phase = ballastv1.Phase_PHASE_SERVING
	s.Leader = w.leader
	s.ClusterVersion = cmp.Or(w.clusterVersion, feature.WorkerRole)
	s.NewestClusterVersion = s.GetClusterVersion() + 1
	for _, name := range w.members {
		s.Members = append(s.Members, &ballastv1.Member{Id: name, Name: name, Role: ballastv1.Role_ROLE_VOTER})
	}
	if m.config["disk_low"] == "1PiB" {
		s.Disk = &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_LOW}
	}
	s.JournalLength = 9
	if m.hasHole {
		s.Journal = &ballastv1.JournalStatus{Holes: 1, MissingEntries: 1, Missing: []*ballastv1.EntryRange{{First: 1, Last: 1}}}
	}
	if m.lags {
		s.Phase = ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG
	}
	return s, nil
}

func (w *world) StatusOfAll(ctx context.Context) (answers []client.MemberStatus) {
	plan, err := clusterplan.Read(w.dir)
	must(w.t, err)
	knows := slices.ContainsFunc(plan.Hosts, func(host string) bool { return w.at(host).facts.HasData })
	for _, address := range slices.Sorted(maps.Keys(w.machines)) {
		if slices.Contains(plan.Hosts, address) || knows && slices.Contains(w.members, w.at(address).name) {
			s, err := w.Status(ctx, address)
			answers = append(answers, client.MemberStatus{Endpoint: address, Status: s, Err: err})
		}
	}
	return answers
}

func (w *world) Examine(ctx context.Context, address string) (*ballastv1.ExamineResponse, error) {
	if _, err := w.Status(ctx, address); err != nil {
		return nil, err
	}
	x := &ballastv1.ExamineResponse{Started: time.Now().UnixNano(), ConfigurationProblem: w.at(address).problem}
	known := []string{"disk_low", "log_format", "oidc_writer_groups", "http_tls_certificate"}
	for _, key := range slices.Concat(keyinfo.Own, keyinfo.Reloaded, known) {
		v := &ballastv1.ConfigurationValue{Key: key, Value: w.at(address).config[key], Origin: "default"}
		if v.Value != "" {
			v.Origin, v.Changed = "file /etc/ballast/ballastd.toml", true
		}
		x.Configuration = append(x.Configuration, v)
	}
	return x, nil
}

func (w *world) ForceLeadership(_ context.Context, name string) (string, error) {
	w.leader = cmp.Or(name, w.members[(slices.Index(w.members, w.leader)+1)%len(w.members)])
	w.record("%s leads", w.leader)
	return w.leader, nil
}

func (w *world) Join(_ context.Context, address, replaces string) error {
	m := w.at(address)
	w.members = append(slices.DeleteFunc(w.members, func(name string) bool { return name == replaces }), m.name)
	m.facts.HasData = true
	w.record("%s joins %s", m.name, replaces)
	return nil
}

func (w *world) Remove(_ context.Context, name string) error {
	w.members = slices.DeleteFunc(w.members, func(other string) bool { return other == name })
	w.record("%s leaves", name)
	return nil
}

func (w *world) Form(_ context.Context, f clusterplan.Former) error {
	if !f.SkipWorkers && w.workersFail != nil {
		return w.workersFail
	}
	if w.members == nil {
		w.found()
		w.write("formed.json", "{}")
		w.record("form")
	}
	return nil
}

func (w *world) Raise(context.Context, string) error {
	w.clusterVersion = 0
	w.record("raise")
	return nil
}

func (w *world) HandOver(_ context.Context, s clusterplan.Succession) error {
	if w.owner != "" && w.owner != s.To && w.refusesSinks == nil {
		w.owner = s.To
		w.record("sinks to %s", s.To)
	}
	return w.refusesSinks
}

func (w *world) Workers(context.Context) (*ballastv1.ListWorkersResponse, error) {
	return &ballastv1.ListWorkersResponse{Workers: w.reports}, nil
}

func (*world) Close() error { return nil }
