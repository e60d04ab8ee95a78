package clusterapply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/internal/restoreenv"
)

// inPlaceAdvice is for a plan whose processes run in its own folders.
func (r *Run) inPlaceAdvice() string { return "sh " + filepath.Join(r.Dir, clusterplan.RunScript) }

// planRestoreInPlace restores into the folder of the first member. As on a host, that member may be
// running, and the others join it.
func (r *Run) planRestoreInPlace(ctx context.Context, what restoration) error {
	for _, number := range r.Plan.Numbers {
		if data := filepath.Join(r.Dir, r.Plan.MemberName(number), "data"); !errors.Is(failure(os.Stat(data+"/identity")), os.ErrNotExist) {
			return fmt.Errorf("%s has data, which may be newer than the archive or the backup. "+
				"Stop the members, and move each member's folder named data away", data)
		}
	}
	if s := r.newest(ctx); s != nil {
		return fmt.Errorf("%s still runs with its old data. Stop the members, and start them blank: %s", s.GetName(), r.inPlaceAdvice())
	}
	err := r.await(ctx, func() error {
		for _, a := range r.cluster.StatusOfAll(ctx) {
			if a.Status == nil {
				return fmt.Errorf("%s does not answer. Start the blank members: %s", a.Endpoint, r.inPlaceAdvice())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	first := r.Plan.MemberName(r.Plan.Numbers[0])
	r.add(first, what.action, func(ctx context.Context) error {
		report, err := r.restoreHere(ctx, filepath.Join(r.Dir, first, clusterplan.ConfigFile), what)
		if err == nil {
			r.Say(strings.TrimSpace(report))
		}
		return err
	})
	return nil
}

func (r *Run) restoreHere(ctx context.Context, config string, what restoration) (string, error) {
	daemon, err := r.FindDaemon()
	if err != nil {
		return "", err
	}
	args := []string{"restore", "--config", config}
	for _, file := range what.plan.IdentityFiles {
		if what.backup == "" {
			args = append(args, "--identity="+file)
		}
	}
	cmd := exec.CommandContext(ctx, daemon, append(append(args, what.flags...), what.source)...)
	env := maps.Clone(what.plan.Env)
	env[restoreenv.Source] = what.sourceWords(r.Dir)
	cmd.Env = os.Environ()
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	report, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("ballastd restore: %w\n%s", err, strings.TrimSpace(string(report)))
	}
	return string(report), nil
}
