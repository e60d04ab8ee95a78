package clusterapply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/restoreenv"
	"github.com/ballastdb/ballast/views/activity"
)

// restoration says what a restore reads.
type restoration struct {
	plan   clusterplan.Recovery
	source string
	// backup is the source, if that is a file on this machine.
	backup string
	flags  []string
	action string
}

// PlanRestore sets the steps that restore the cluster onto blank hosts. source is a backup on this
// machine, an archive that the hosts can read, or empty for the plan's archive. flags are for
// ballastd restore. All workers start, because the restored cluster itself makes top-ups and event
// sinks wait.
func (r *Run) PlanRestore(ctx context.Context, source string, flags []string) error {
	recovery, err := r.Plan.Recovery(r.Dir)
	if err := cmp.Or(withAdvice(r.Obstacle), err); err != nil {
		return err
	}
	what := restoration{plan: recovery, source: cmp.Or(source, recovery.Archive.Target), flags: flags}
	what.action = "restore " + strings.Join(append([]string{what.source}, flags...), " ")
	switch info, err := os.Stat(what.source); {
	case what.source == "":
		return errors.New("the plan has no archive: name a backup file after the plan's directory")
	case err == nil && !info.IsDir():
		what.backup = what.source
	case !strings.HasPrefix(what.source, "s3://") && !filepath.IsAbs(what.source):
		return fmt.Errorf("%s is not a backup file, s3://BUCKET/PREFIX, or the absolute path of an archive on the hosts", what.source)
	}
	r.restoring = true
	if r.Plan.InPlace {
		return r.planRestoreInPlace(ctx, what)
	}
	request := what.request(r.Dir)
	first, err := r.firstOfRestore(request.Key)
	if err == nil && !first.HasData {
		err = r.checkFormerHosts(ctx)
	}
	if err != nil {
		return err
	}
	r.planFence(func(string) bool { return false })
	r.planRetirements(func(string) bool { return false })
	for _, h := range r.hosts {
		r.addUpdate(h)
	}
	if !first.HasData {
		r.add(first.name, what.action, func(ctx context.Context) error { return r.restore(ctx, first, request, what.backup) })
	}
	r.add(wholeCluster, "wait until all members have the restored data", func(ctx context.Context) error {
		if err := r.awaitMembers(ctx); err != nil {
			return err
		}
		r.Say(strings.TrimSpace(strings.Join(append(what.preface(), first.Report), "\n")))
		return first.CompleteRestore(ctx)
	})
	return nil
}

// request returns the run of ballastd restore for a host.
func (what restoration) request(dir string) hostinstall.Restore {
	request := hostinstall.Restore{Key: fmt.Sprintf("%q", append([]string{what.source}, what.flags...)), Args: slices.Clone(what.flags)}
	if what.backup != "" {
		request.Args = append(request.Args, "-")
	} else {
		for _, file := range what.plan.Identities {
			request.Args = append(request.Args, "--identity="+file)
		}
		request.Args, request.Archive = append(request.Args, what.source), what.plan.Archive
	}
	env := map[string]string{restoreenv.Source: what.sourceWords(dir)}
	maps.Copy(env, request.Archive.Env)
	request.Archive.Env = env
	return request
}

// sourceWords says how the report of ballastd restore must name the sources.
func (what restoration) sourceWords(dir string) string {
	words := "--plan " + activity.ShellWord(dir)
	if what.source != what.plan.Archive.Target {
		words = activity.ShellWord(what.source) + " " + words
	}
	return words
}

// preface returns the lines that come before that report.
func (what restoration) preface() (lines []string) {
	folder := what.source
	if what.backup != "" {
		folder = what.plan.Archive.Target
	}
	switch {
	case folder == "":
		lines = append(lines, "warning: the backup cannot show later entries.")
	case filepath.IsAbs(folder):
		lines = append(lines, "The command below reads "+folder+", so mount or copy the archive to that path on this machine.")
	}
	return append(lines, "Run the command below where the members' port 7401 is reachable.")
}

// firstOfRestore returns the host that restores: the host of an interrupted run, or else one that
// has access to the archive.
func (r *Run) firstOfRestore(key string) (*host, error) {
	members := r.members()
	if i := slices.IndexFunc(members, func(h *host) bool { return h.Restored != "" }); i >= 0 {
		if members[i].Restored != key {
			return nil, fmt.Errorf("%s has the data of an interrupted restore of %s: repeat that command", members[i].name, members[i].Restored)
		}
		return members[i], nil
	}
	if i := slices.IndexFunc(members, func(h *host) bool { return h.HasData }); i >= 0 {
		return nil, fmt.Errorf("%s has data, which may be newer than the archive or the backup. A restore needs blank hosts: "+
			"see docs/runbooks/restore-from-backup.md", members[i].name)
	}
	return members[max(0, slices.IndexFunc(members, func(h *host) bool { return h.source.Folder.Has(clusterplan.TrialRestore) }))], nil
}

func (r *Run) restore(ctx context.Context, h *host, request hostinstall.Restore, backup string) (err error) {
	input := &progress{Reader: strings.NewReader(""), say: r.Waiting}
	if backup != "" {
		file, err := os.Open(backup)
		if err != nil {
			return err
		}
		defer file.Close()
		input.Reader = file
	}
	h.Report, err = h.Restore(ctx, request, input)
	return err
}

// progress reports how much of a backup was sent.
type progress struct {
	io.Reader
	say  func(string)
	sent uint64
}

func (p *progress) Read(data []byte) (int, error) {
	n, err := p.Reader.Read(data)
	p.sent += uint64(n)
	if n > 0 {
		p.say("sent " + render.Bytes(p.sent))
	}
	return n, err
}
