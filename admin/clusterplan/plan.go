// Package clusterplan writes the files for the hosts of a cluster, and forms that cluster once.
//
//	OUT/plan.json     what was planned: the cluster's UUID, its name, the hosts
//	OUT/members.toml  the configuration that all members share
//	OUT/files/        further files for all members
//	OUT/formed.json   that the cluster was formed
//	OUT/authority/    ca.crt, ca.key: whoever has the key can make certificates of every role
//	OUT/operator/     ca.crt, operator.crt, operator.key, env
//	OUT/secrets/      the workers' settings, and the secrets with which they sign
//	OUT/NAME-I/       ballastd.toml, ca.crt, member.crt, member.key, host.json, install.sh, workers/
//
// A second run adds missing files, renews certificates, and follows changes of the workers. It
// never replaces a signing secret, an operator's own setting, or a key that is not withdrawn. Hosts
// can be added, replaced and left out, and shared hosts can be added. If an interruption left a key
// without its certificate, the next run names the file.
package clusterplan

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Ports of every member.
const (
	clientPort   = "7401"
	memberPort   = "7411"
	operatorPort = "7421"
	httpPort     = "7431"
	// archivePort has the archiver's metrics.
	archivePort = "7451"
)

// Port is a port at which the members must reach each other.
type Port struct {
	Number string
	// ForWorkers means that workers need the port too.
	ForWorkers bool
}

// Ports lists those ports.
var Ports = []Port{
	{Number: clientPort, ForWorkers: true}, {Number: operatorPort}, {Number: memberPort},
}

// Options configure a plan. For an existing plan, an empty field keeps what was planned.
type Options struct {
	// Name is the cluster's name. Members are called NAME-1, NAME-2 and so on.
	Name string
	// Hosts are the host names or addresses of the members, one for each.
	Hosts []string
	// SharedHosts are further names in every member's certificate, such as that of a load balancer.
	// They are added to the names of an existing plan, which callers may still use.
	SharedHosts []string
	// Out is the directory of the plan.
	Out string
	// InPlace runs the members in their folders below Out, without the package. Use it to try a
	// plan on one machine.
	InPlace bool
	// Port moves all ports of a new plan with InPlace, as Plan.Port says.
	Port int
	// Renew also renews the certificates that are not about to expire, if the plan has its
	// certificate authority.
	Renew bool
	// CertificateDays sets how long certificates last from now on.
	CertificateDays int
	// HostCertificates sets Plan.HostCertificates, for good.
	HostCertificates bool
	// Workers replace the plan's workers. nil: those stay as they are.
	Workers Workers
	// Now is the time for which certificates are made.
	Now time.Time
	// Retire and BehindNAT are added to the plan's lists of these names.
	Retire, BehindNAT []string
	// Stopped is a former host whose services were stopped.
	Stopped string
	// Removed is the name of a former host's member that is being removed from the cluster.
	Removed string

	// repeated means that no name was given, so the existing plan is meant, whatever its hosts.
	repeated bool
}

// Plan says which cluster runs on which hosts.
type Plan struct {
	ClusterID   uuid.UUID `json:"cluster_id"`
	Name        string    `json:"name"`
	Hosts       []string  `json:"hosts"`
	InPlace     bool      `json:"in_place"`
	SharedHosts []string  `json:"shared_hosts,omitempty"`
	// PlannedAt is the time of the first run. Zero: unknown.
	PlannedAt time.Time `json:"planned_at,omitzero"`
	// Numbers has the number in the name of each host's member.
	Numbers []int        `json:"numbers"`
	Former  []FormerHost `json:"former_hosts,omitempty"`
	// BehindNAT has the hosts that are reached at an address which none of their interfaces has.
	BehindNAT []string `json:"behind_nat,omitempty"`
	// Port is the base of all ports: clients use the next one. Zero: 7400.
	Port int `json:"port,omitempty"`
	// CertificateDays is how long certificates last. Zero: a year.
	CertificateDays int `json:"certificate_days,omitempty"`
	// HostCertificates means that each host's workers share one certificate with the role worker.
	// A plan of 0.14.0 keeps one identity for each section until its cluster knows that role.
	HostCertificates bool `json:"host_certificates,omitempty"`
	// Issued has the workers' identities, as ROLE/NAME, that each folder has ever had. A dead host
	// keeps its certificate even if its folder is deleted.
	Issued map[string][]string `json:"worker_certificates"`
	// Retired has the identities that the plan itself has withdrawn.
	Retired []string `json:"retired_certificates,omitempty"`
}

// Result is what a run has planned.
type Result struct {
	Plan
	// Folders has one for each host.
	Folders []Folder `json:"folders"`
	// Left has the hosts that this run has taken out of the plan.
	Left []FormerHost `json:"left,omitempty"`
	// Changed says that the run has written or removed a file.
	Changed bool `json:"changed"`
	// Notes are for the operator.
	Notes []string `json:"notes,omitempty"`
	// Exposed has the workers' identities that are still valid on hosts outside the plan, by the
	// names of those hosts' folders.
	Exposed map[string][]string `json:"-"`
	// OfSections has the identities of sections that are still valid.
	OfSections []string `json:"-"`
	// Successions have the owners that the planned sinks must get.
	Successions []Succession `json:"-"`
	// ToRole is what Successions will be once the plan has HostCertificates.
	ToRole []Succession `json:"-"`
	// Renewable is the first end of the certificates that Options.Renew would extend, or zero.
	Renewable time.Time `json:"-"`
	// HasAuthority means that the plan can issue certificates.
	HasAuthority bool `json:"-"`
}

const planFile = "plan.json"

// writer is one run.
type writer struct {
	Result
	out    string
	now    time.Time
	shared *configuration
	// renewAll is Options.Renew.
	renewAll bool
}

func (w *writer) note(format string, args ...any) {
	w.Notes = append(w.Notes, fmt.Sprintf(format, args...))
}

// Write writes the plan, or brings it up to date.
func Write(o Options) (Result, error) {
	if err := o.inherit(); err != nil {
		return Result{}, err
	}
	if err := o.check(); err != nil {
		return Result{}, err
	}
	out, err := filepath.Abs(o.Out)
	if err != nil {
		return Result{}, err
	}
	w := &writer{out: out, now: o.Now, renewAll: o.Renew}
	if w.Plan, err = o.plan(); err != nil {
		return Result{}, err
	}
	if err := w.gatherShared(o.Hosts); err != nil {
		return Result{}, err
	}
	for _, former := range w.Former {
		if in(o.Hosts...)(former.Host) {
			w.note("warning: %s had left the plan, and returns. If this --hosts is outdated, repeat the command with --hosts %s",
				former.Host, strings.Join(w.Hosts, ","))
		}
	}
	if err := w.change(o); err != nil {
		return Result{}, err
	}
	w.warnOfUnknownWithdrawals()
	workers := o.Workers
	if workers == nil {
		if workers, err = plannedWorkers(out); err != nil {
			return Result{}, err
		}
	}
	if workers, err = w.place(workers); err != nil {
		return Result{}, err
	}
	if err := workers.CheckEnv(); err != nil {
		return Result{}, fmt.Errorf("%w. Correct workers.toml, and give it to ballast cluster plan --workers", err)
	}
	if err := w.put(sharedFile, w.shared.text, 0o644); err != nil {
		return Result{}, err
	}
	for _, id := range w.Retired { // for the members' files only
		w.shared.withdraw(id)
	}
	if err := w.putJSON(planFile, w.Plan); err != nil {
		return Result{}, err
	}
	if err := w.createAuthority(); err != nil {
		return Result{}, err
	}
	if err := w.operator(); err != nil {
		return Result{}, err
	}
	if o.Workers != nil {
		if err := w.putJSON(workersFile, o.Workers); err != nil {
			return Result{}, err
		}
	}
	if err := w.folders(workers); err != nil {
		return Result{}, err
	}
	if err := w.addSharedHosts(o.SharedHosts); err != nil {
		return Result{}, err
	}
	w.findValid()
	w.Successions, w.ToRole, w.HasAuthority = w.successions(workers), toRole(workers), w.hasAuthority()
	err = w.putJSON(planFile, w.Plan)
	return w.Result, err
}

// change makes the changes of plan.json that the options ask for.
func (w *writer) change(o Options) error {
	if w.Issued == nil {
		w.Issued = map[string][]string{}
	}
	w.Left = w.setHosts(o.Hosts, func(member string) bool { return w.isWithdrawn("member/" + member) })
	w.BehindNAT = append(w.BehindNAT, o.BehindNAT...)
	w.CertificateDays = cmp.Or(o.CertificateDays, w.CertificateDays)
	for i, former := range w.Former {
		w.Former[i].Stopped = former.Stopped || in(o.Stopped)(former.Host)
		w.Former[i].Removed = former.Removed || o.Removed == w.MemberName(former.Number)
	}
	if o.HostCertificates && !w.HostCertificates {
		if _, err := w.signer("the workers' certificates"); err != nil {
			return err
		}
		w.HostCertificates = true
	}
	return w.retire(o.Retire)
}

// Read returns the plan in a directory.
func Read(dir string) (p Plan, err error) {
	path := filepath.Join(dir, planFile)
	if err := readJSON(path, &p); err != nil {
		return p, err
	}
	if p.Numbers == nil { // before 0.6.0, a host's position was its number
		for i := range p.Hosts {
			p.Numbers = append(p.Numbers, i+1)
		}
	}
	if p.ClusterID == uuid.Nil() || len(p.Hosts) == 0 || len(p.Numbers) != len(p.Hosts) {
		return p, fmt.Errorf("%s lacks the cluster id, the hosts or the hosts' numbers: put back the file that ballast cluster plan wrote", path)
	}
	return p, nil
}

// ErrNoPlan means that a directory has no plan, and the options do not describe a new one.
var ErrNoPlan = errors.New("there is no plan")

// inherit takes what is not given from the existing plan.
func (o *Options) inherit() error {
	p, err := Read(o.Out)
	if errors.Is(err, fs.ErrNotExist) && o.InPlace {
		o.Name = cmp.Or(o.Name, "node")
		if o.Hosts == nil {
			o.Hosts = loopbackHosts
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && (o.Name == "" || o.Hosts == nil):
		return fmt.Errorf("%w in %s: ballast cluster plan makes a new one, and needs --name and --hosts", ErrNoPlan, o.Out)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	if o.Name == "" {
		o.Name, o.repeated = p.Name, true
	}
	if o.Hosts == nil {
		o.Hosts = p.Hosts
	}
	o.InPlace, o.Port = o.InPlace || p.InPlace, cmp.Or(o.Port, p.Port)
	return err
}

func (o Options) check() error {
	if err := tlsauth.CheckName(o.Name + "-1"); err != nil {
		return fmt.Errorf("name: %w", err)
	}
	for _, host := range o.SharedHosts {
		if err := pki.CheckHost(host); err != nil {
			return fmt.Errorf("shared host: %w", err)
		}
	}
	for i, host := range o.Hosts {
		if err := pki.CheckHost(host); err != nil {
			return fmt.Errorf("hosts: %w", err)
		}
		if in(o.Hosts[:i]...)(host) {
			return fmt.Errorf("hosts: each member needs a different host, found %q", o.Hosts)
		}
	}
	if len(o.Hosts) == 0 || len(o.Hosts) > 9 {
		return fmt.Errorf("hosts: want 1 to 9, found %d. A cluster of three hosts survives the loss of one. "+
			"You can leave out hosts that are gone", len(o.Hosts))
	}
	if o.CertificateDays < 0 || o.CertificateDays > maxCertificateDays {
		return fmt.Errorf("certificates can last 1 to %d days, which is the life of a certificate authority", maxCertificateDays)
	}
	return o.checkInPlace()
}

// plan returns a new plan without hosts, or that of an earlier run, which must be for the same
// cluster.
func (o Options) plan() (Plan, error) {
	p, err := Read(o.Out)
	path := filepath.Join(o.Out, planFile)
	switch {
	case errors.Is(err, fs.ErrNotExist) && exists(filepath.Join(o.Out, operatorFolder, "operator.crt")):
		return p, fmt.Errorf("%s is missing, but the plan's certificates exist: put the file back, or name another directory", path)
	case errors.Is(err, fs.ErrNotExist):
		return Plan{
			ClusterID: uuid.New(), Name: o.Name, InPlace: o.InPlace, SharedHosts: o.SharedHosts, PlannedAt: o.Now.UTC().Truncate(time.Second),
			Port: o.Port, HostCertificates: true,
		}, nil
	case err != nil:
		return p, err
	case cmp.Or(p.Port, defaultPort) != cmp.Or(o.Port, defaultPort):
		return p, fmt.Errorf("%s has the port %d, which cannot change: leave out --port, or name another directory",
			path, cmp.Or(p.Port, defaultPort))
	case p.Name != o.Name || !o.repeated && !slices.ContainsFunc(o.Hosts, in(p.Hosts...)) || p.InPlace != o.InPlace:
		return p, fmt.Errorf("%s is the plan of %s on %q, but you asked for %s on %q: name another directory. To change the existing plan, "+
			"leave out --name and --in-place", path, p.Name, p.Hosts, o.Name, o.Hosts)
	}
	return p, nil
}

// addresses returns one port of all members, separated by commas.
func (p Plan) addresses(port string) string {
	var all []string
	for _, host := range p.Hosts {
		all = append(all, net.JoinHostPort(host, p.port(port)))
	}
	return strings.Join(all, ",")
}

func (w *writer) member(f *Folder) error {
	if err := w.certify(f.Name, "member", tlsauth.Member, f.Name, append([]string{f.Host}, w.SharedHosts...)); err != nil {
		return err
	}
	at := func(port string) string { return net.JoinHostPort(f.Host, w.port(port)) }
	data, tls := "/var/lib/ballast/data", "/etc/ballast/tls"
	readme := fmt.Sprintf(memberReadme, f.Name, f.Host, w.ClusterID)
	if w.InPlace {
		data, tls = w.path(f.Name, "data"), w.path(f.Name)
		readme = fmt.Sprintf(memberReadmeInPlace, f.Name, f.Host, w.ClusterID, w.addresses(memberPort))
	}
	configuration := fmt.Sprintf(memberConfiguration, f.Name, data, at(clientPort), at(memberPort), at(operatorPort),
		at(httpPort), tls, tls, tls)
	if !w.InPlace && net.ParseIP(f.Host) == nil && f.Host != "localhost" {
		configuration += listenEverywhere
	}
	return errors.Join(w.configure(f, configuration), w.putOnce(filepath.Join(f.Name, "README.md"), readme, 0o644))
}

const operatorFolder = "operator"

func (w *writer) operator() error {
	if err := w.certify(operatorFolder, "operator", tlsauth.Operator, "operator", nil); err != nil {
		return err
	}
	readme := filepath.Join(operatorFolder, "README.md")
	// Only new addresses change the file, so all checkouts of a plan have the same text.
	name, env := filepath.Join(operatorFolder, "env"), fmt.Sprintf(operatorEndpoints, quote(w.addresses(clientPort)))
	if old, _ := os.ReadFile(w.path(name)); strings.HasPrefix(string(old), env) {
		env = string(old)
	} else {
		env += fmt.Sprintf(operatorFiles, quote(w.path(operatorFolder)), quote(filepath.Join(filepath.Base(w.out), operatorFolder)))
	}
	return errors.Join(w.putOnce(readme, fmt.Sprintf(operatorReadme, w.Name), 0o600), w.put(name, env, 0o600))
}
