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

// PlanRestore sets the steps that restore the cluster onto blank hosts. source is a backup on this
// machine, an archive that the hosts can read, or empty for the plan's archive. flags are for
// ballastd restore. Only the archive's workers are started, because the others would charge cards
// and send events before an operator has seen what was dropped.
func (r *Run) PlanRestore(ctx context.Context, source string, flags []string) error {
	recovery, err := r.Plan.Recovery(r.Dir)
	if err := cmp.Or(withAdvice(r.Obstacle), err); err != nil {
		return err
	}
	source = cmp.Or(source, recovery.Archive.Target)
	request := hostinstall.Restore{Key: fmt.Sprintf("%q", append([]string{source}, flags...)), Args: flags}
	backup := ""
	switch info, err := os.Stat(source); {
	case source == "":
		return errors.New("the plan has no archive: name a backup file after the plan's directory")
	case err == nil && !info.IsDir():
		backup, request.Args = source, append(request.Args, "-")
	case strings.HasPrefix(source, "s3://") || filepath.IsAbs(source):
		for _, file := range recovery.Identities {
			request.Args = append(request.Args, "--identity="+file)
		}
		request.Args, request.Archive = append(request.Args, source), recovery.Archive
	default:
		return fmt.Errorf("%s is not a backup file, s3://BUCKET/PREFIX, or the absolute path of an archive on the hosts", source)
	}
	first, err := r.firstOfRestore(request.Key)
	if err == nil && !first.HasData {
		err = r.checkFormerHosts(ctx)
	}
	if err != nil {
		return err
	}
	r.restoring = true
	if err := r.load(clusterplan.Options{}); err != nil {
		return err
	}
	for _, h := range r.hosts {
		if err := r.survey(ctx, h); err != nil {
			return err
		}
	}
	r.planFence(func(string) bool { return false })
	r.planRetirements(func(string) bool { return false })
	for _, h := range r.hosts {
		r.addUpdate(h)
	}
	preface := advise(&request, recovery, r.Dir, source, backup != "")
	if !first.HasData {
		r.add(first.name, "restore "+strings.Join(append([]string{source}, flags...), " "), func(ctx context.Context) error {
			return r.restore(ctx, first, request, backup)
		})
	}
	r.add(wholeCluster, "wait until all members have the restored data", func(ctx context.Context) error {
		if err := r.awaitMembers(ctx); err != nil {
			return err
		}
		r.Say(strings.TrimSpace(strings.Join(append(preface, first.Report), "\n")))
		return first.CompleteRestore(ctx)
	})
	return nil
}

// advise tells ballastd restore how its report must name the sources, and returns the lines that
// come before that report.
func advise(request *hostinstall.Restore, plan clusterplan.Recovery, dir, source string, isBackup bool) (lines []string) {
	words := "--plan " + activity.ShellWord(dir)
	if source != plan.Archive.Target {
		words = activity.ShellWord(source) + " " + words
	}
	folder := source
	if isBackup {
		folder = plan.Archive.Target
	}
	switch {
	case folder == "":
		lines = append(lines, "warning: the backup cannot show later entries.")
	case filepath.IsAbs(folder):
		lines = append(lines, "The command below reads "+folder+", so mount or copy the archive to that path on this machine.")
	}
	request.Archive.Env = maps.Clone(request.Archive.Env)
	if request.Archive.Env == nil {
		request.Archive.Env = map[string]string{}
	}
	request.Archive.Env[restoreenv.Source] = words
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
	return members[max(0, slices.IndexFunc(members, func(h *host) bool {
		return slices.ContainsFunc(h.source.Folder.Workers, func(w clusterplan.PlacedWorker) bool { return w.Name == clusterplan.TrialRestore })
	}))], nil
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
