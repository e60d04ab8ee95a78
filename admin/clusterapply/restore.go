package clusterapply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/activity"
)

// backupPiece is how many bytes of a backup one call sends.
const backupPiece = 4 << 20

// PlanRestore sets the steps that restore the cluster onto blank hosts. source is a backup on this
// machine, an archive that the hosts can read, or empty for the plan's archive. flags are for
// ballastd restore. Only the archive's workers are started, because the others would charge cards
// and send events before an operator has seen what was dropped.
func (r *Run) PlanRestore(ctx context.Context, source string, flags []string) error {
	archive, identities, err := clusterplan.ArchiveReader(r.Dir)
	if err := cmp.Or(r.Obstacle, err); err != nil {
		return err
	}
	source = cmp.Or(source, archive.Target)
	request := hostinstall.Restore{Key: fmt.Sprintf("%q", append([]string{source}, flags...)), Args: flags}
	backup := ""
	switch info, err := os.Stat(source); {
	case source == "":
		return errors.New("the plan has no archive: name a backup file after the plan's directory")
	case err == nil && !info.IsDir():
		backup, request.Args = source, append(request.Args, "-")
	case strings.HasPrefix(source, "s3://") || filepath.IsAbs(source):
		for _, file := range identities {
			request.Args = append(request.Args, "--identity="+file)
		}
		request.Args, request.Archive = append(request.Args, source), archive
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
	r.former.SkipWorkers = true
	for _, h := range r.hosts {
		h.source.Folder.Workers = slices.DeleteFunc(h.source.Folder.Workers, func(w clusterplan.PlacedWorker) bool {
			return w.Name != clusterplan.Archive && w.Name != clusterplan.TrialRestore
		})
		if err := r.survey(ctx, h); err != nil {
			return err
		}
		r.addUpdate(h)
	}
	if !first.HasData {
		r.add(first.name, "restore "+strings.Join(append([]string{source}, flags...), " "), func(ctx context.Context) error {
			return r.restore(ctx, first, request, backup)
		})
	}
	r.add(wholeCluster, "wait until all members have the restored data", func(ctx context.Context) error {
		if err := r.awaitMembers(ctx); err != nil {
			return err
		}
		for line := range strings.Lines(forOperator(first.Report, backup, archive.Target, identities)) {
			r.Say(strings.TrimSuffix(line, "\n"))
		}
		return first.call(ctx, "CompleteRestore", none, nil)
	})
	return nil
}

// forOperator adapts the report of ballastd restore, which has read a backup as "-". Only the
// archive or the old data can show what came after that backup.
func forOperator(report, backup, archive string, identities []string) string {
	source := activity.ShellWord(cmp.Or(archive, backup))
	for _, file := range identities {
		source += " --identity " + activity.ShellWord(file)
	}
	report = strings.ReplaceAll(report, " - < BACKUP_FILE", " -") // releases before 0.9.0 print only the dash
	report = strings.NewReplacer("Start this member. Then, before", "Before", " list -", " list "+source, " apply -", " apply "+source).
		Replace(report)
	if backup != "" && archive == "" {
		return report + "warning: the backup cannot show later entries. If an old data directory is left, name that directory instead."
	}
	return report + "Give ballast dropped the variables and files of the plan's archive worker. " +
		"If an old data directory is newer than the archive, name that directory instead."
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
	if err := h.call(ctx, "BeginRestore", request, nil); err != nil {
		return err
	}
	if backup != "" {
		err = r.send(ctx, h, backup)
	}
	return errors.Join(h.call(ctx, "FinishRestore", none, &h.Report), err)
}

// send streams a backup into the restore, so that the host keeps no copy of it.
func (r *Run) send(ctx context.Context, h *host, backup string) error {
	file, err := os.Open(backup)
	if err != nil {
		return err
	}
	defer file.Close()
	for sent := uint64(0); ; {
		piece, err := io.ReadAll(io.LimitReader(file, backupPiece))
		if err != nil || len(piece) == 0 {
			return err
		}
		if err := h.call(ctx, "FeedRestore", piece, nil); err != nil {
			return err
		}
		sent += uint64(len(piece))
		r.Waiting("sent " + render.Bytes(sent))
	}
}
