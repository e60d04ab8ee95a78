package clusterapply

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

// delivery has changes that need no restart, and so need no healthy cluster.
type delivery struct {
	// actions are the words for the operator.
	actions map[string]bool
	// withdrawn has the identities that a member has yet to withdraw, as ROLE/NAME.
	withdrawn map[string]bool
	// The workers get their new certificates before the members withdraw the old ones.
	workers, members []amendment
	// warnings name the hosts whose workers a withdrawal may shut out.
	warnings []string
}

func (d delivery) withdraws() bool { return len(d.withdrawn) > 0 }

// amendment has some files of one unit.
type amendment struct {
	to     *host
	source hostinstall.Source
}

// planUrgent adds a step for further withdrawals, and for the renewal of expired certificates. If a
// host that is down is the only obstacle, the step has all settings that need no restart.
func (r *Run) planUrgent(answers []client.MemberStatus) error {
	d := r.delivery(r.onlyAbsence)
	for _, a := range answers {
		if id := "member/" + a.Status.GetName(); d.withdrawn[id] {
			return fmt.Errorf("the plan withdraws %s, which still runs as a member: stop it, or remove it in a run of its own", id)
		}
	}
	for _, warning := range d.warnings {
		if d.withdraws() {
			r.Say(warning)
		}
	}
	if len(d.actions) > 0 {
		r.addUrgent(strings.Join(slices.Sorted(maps.Keys(d.actions)), ", "), func(ctx context.Context) error { return r.deliver(ctx, d) })
	}
	return nil
}

func (r *Run) addUrgent(action string, do func(context.Context) error) {
	r.Steps = append(r.Steps, Step{Target: wholeCluster, Action: action, do: do, urgent: true})
}

// delivery returns the urgent changes, or with all set, every change that needs no restart.
func (r *Run) delivery(all bool) delivery {
	d := delivery{actions: map[string]bool{}, withdrawn: map[string]bool{}}
	for _, h := range r.members() {
		if !h.isOurs() || !h.isInstalled() && !h.Running {
			continue
		}
		files := r.urgentFiles(h, &d)
		if all && h.Refusal == "" && h.isInstalled() {
			h.addReloadedFiles(files, d.actions)
		}
		if len(files) > 0 {
			d.members = append(d.members, amendment{h, hostinstall.Source{Folder: h.source.Folder, Files: files}})
		}
	}
	for _, h := range r.hosts {
		if all || d.withdraws() {
			r.addWorkerCertificates(h, &d)
		}
	}
	return d
}

// addWorkerCertificates adds the new certificates of a host's workers, if the members trust them.
func (r *Run) addWorkerCertificates(h *host, d *delivery) {
	files := map[string][]byte{}
	for _, certificate := range h.NewWorkerFiles {
		stem, isCertificate := strings.CutSuffix(certificate, "worker.crt")
		switch {
		case !isCertificate || h.agent == nil:
		case !r.membersTrust(certificatesIn(h.source, certificate)):
			d.warnings = append(d.warnings, fmt.Sprintf("warning: %s/%s cannot be installed, because the members do not trust its authority yet",
				h.name, certificate))
		default:
			files[certificate], files[stem+"worker.key"] = h.source.Files[certificate], h.source.Files[stem+"worker.key"]
		}
	}
	if len(files) > 0 {
		folder := h.source.Folder
		folder.Peers = ""
		d.workers = append(d.workers, amendment{h, hostinstall.Source{Folder: folder, Files: files}})
		d.actions["give the workers their new certificates"] = true
	}
}

// urgentFiles only adds to the installed withdrawals.
func (r *Run) urgentFiles(h *host, d *delivery) map[string][]byte {
	files := map[string][]byte{}
	config := h.Installed.Files[clusterplan.ConfigFile]
	present := h.Installed.Config()
	if !h.isInstalled() { // an operator has moved an edited file away, as the refusal advises
		config, present = h.source.Files[clusterplan.ConfigFile], h.runningConfig()
	}
	for _, id := range r.withdrawnIn(h.source.Config()) {
		if !slices.Contains(r.withdrawnIn(present), id) {
			config = clusterplan.Withdraw(config, id)
			files[clusterplan.ConfigFile], d.actions["withdraw "+id] = config, true
			d.withdrawn[id] = true
		}
	}
	if r.former.Now.After(certificatesIn(h.Installed, certificateFile)[0].NotAfter) {
		files[certificateFile], files[keyFile] = h.source.Files[certificateFile], h.source.Files[keyFile]
		d.actions["renew expired certificates"] = true
	}
	return files
}

// addReloadedFiles adds what a running member reads again. The authority stays, and so does a
// certificate that another authority has issued, because the absent host might not trust it.
func (h *host) addReloadedFiles(files map[string][]byte, actions map[string]bool) {
	config := files[clusterplan.ConfigFile]
	if config == nil {
		config = h.Installed.Files[clusterplan.ConfigFile]
	}
	installed, _ := clusterplan.ParseConfig(string(config)) // the host has not refused it
	planned := h.source.Config()
	for _, key := range keyinfo.Reloaded {
		if installed[key] != planned[key] {
			config = clusterplan.SetKey(config, key, planned[key])
			files[clusterplan.ConfigFile], actions["set "+key] = config, true
		}
	}
	for _, key := range keyinfo.ReloadedFiles {
		if name, shared := hostinstall.SharedFile(installed[key]); shared && key != "tls_ca" && slices.Contains(h.NewFiles, name) {
			files[name], actions["replace "+name] = h.source.Files[name], true
		}
	}
	old, next := certificatesIn(h.Installed, certificateFile), certificatesIn(h.source, certificateFile)
	if len(next) > 0 && !next[0].Equal(old[0]) && bytes.Equal(next[0].AuthorityKeyId, old[0].AuthorityKeyId) {
		files[certificateFile], files[keyFile] = h.source.Files[certificateFile], h.source.Files[keyFile]
		actions["renew certificates"] = true
	}
}

// deliver only warns of a failure, so that the other hosts get their files. A host's own step tries
// again.
func (r *Run) deliver(ctx context.Context, d delivery) error {
	for _, a := range d.workers {
		if err := a.to.Amend(ctx, a.source); err != nil {
			r.Say(fmt.Sprintf("warning: the workers of %s lack their new certificate: %v", a.to.name, err))
		}
	}
	var lacking []string
	for _, a := range d.members {
		h, err := a.to, a.to.Amend(ctx, a.source)
		if err == nil && h.serves() && a.source.Files[certificateFile] != nil {
			err = r.await(ctx, func() error { return failure(r.cluster.Status(ctx, h.operatorAddress())) })
		}
		if err != nil {
			lacking = append(lacking, h.name)
			r.Say(fmt.Sprintf("warning: %s lacks this change: %v", h.name, err))
		} else {
			r.Say(h.name + " has this change")
		}
	}
	if d.withdraws() && slices.ContainsFunc(r.members(), (*host).serves) {
		if err := errors.Join(r.enforce(ctx, lacking), r.handOver(ctx, r.written.Successions)); err != nil {
			r.Say(fmt.Sprintf("warning: %v", err))
		}
	}
	return ctx.Err()
}

// enforce names the running members that lack a withdrawal, and takes leadership from such a
// member. A leader also refuses the calls that others forward, so the certificate cannot write.
func (r *Run) enforce(ctx context.Context, lacking []string) error {
	answers := r.cluster.StatusOfAll(ctx)
	var have []string
	for _, h := range r.members() {
		switch running := runs(answers, h.name); {
		case running && h.isOurs() && !slices.Contains(lacking, h.name):
			have = append(have, h.name)
		case running:
			r.Say(fmt.Sprintf("warning: %s runs without the withdrawal, and still admits that certificate. Repair or stop its host soon", h.name))
		}
	}
	if leader := newest(answers).GetLeader(); leader == "" || len(have) == 0 || slices.Contains(have, leader) {
		return nil
	}
	return failure(r.cluster.ForceLeadership(ctx, have[0]))
}
