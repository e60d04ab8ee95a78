package clusterapply

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

const revisionsFile = "applied.json"

// revisions is the history of one copy of a plan. Each host stores the revision that it got last. A
// copy that lacks this revision is outdated. A counter would miss an outdated copy that was edited.
type revisions struct {
	// Content is the digest of the hosts' folders at the last revision.
	Content string   `json:"content"`
	IDs     []string `json:"revisions"`
	// Rights has the values of rightsOf that hosts may have from this copy. They show a change by
	// ballast cluster install, which stores no revision.
	Rights []string `json:"rights"`
}

func (v revisions) last() string { return v.IDs[len(v.IDs)-1] }

// stamps returns the host's last revision, and the last one whose run has succeeded, if any.
func (h *host) stamps() (last, succeeded string) {
	if last, succeeded, unfinished := strings.Cut(h.Revision, " "); unfinished {
		return last, succeeded
	}
	return h.Revision, h.Revision
}

func digest(value any) string {
	data, _ := json.Marshal(value) // it has only text and bytes
	return fmt.Sprintf("%.8x", sha256.Sum256(data))
}

// rightsOf returns the digest of the keys that grant rights.
func rightsOf(s hostinstall.Source) string {
	config := s.Config()
	maps.DeleteFunc(config, func(key, _ string) bool { return !keyinfo.GrantsRights(key) })
	return digest(config)
}

func (r *Run) plannedRights() (all []string) {
	for _, h := range r.hosts {
		if h.isMember() {
			all = append(all, rightsOf(h.source))
		}
	}
	return all
}

// readRevisions adds a revision if the folders have changed since the last one.
func (r *Run) readRevisions() error {
	path := filepath.Join(r.Dir, revisionsFile)
	r.revisions = revisions{}
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &r.revisions)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", path, err)
	}
	var folders []any
	for _, h := range r.hosts {
		folders = append(folders, h.source)
	}
	v := &r.revisions
	overwritten := slices.DeleteFunc(slices.Clone(r.Overwrite), func(id string) bool { return slices.Contains(v.IDs, id) })
	if content := digest(folders); content != v.Content || len(overwritten) > 0 || len(v.IDs) == 0 {
		v.Content, v.IDs = content, append(v.IDs, overwritten...)
		v.IDs = append(v.IDs, digest([]any{content, v.IDs}))
	}
	v.Rights = slices.Concat(v.Rights, r.Overwrite, r.plannedRights())
	return nil
}

// checkRevisions refuses an outdated copy, unless it only undoes a run that has failed.
func (r *Run) checkRevisions(context.Context) error {
	own := r.revisions.last()
	for _, h := range r.hosts {
		switch last, succeeded := h.stamps(); {
		case last == "" || slices.Contains(r.revisions.IDs, last):
		case succeeded == own:
			r.Say(fmt.Sprintf("warning: %s has a later change from a run that did not finish. This copy of the plan undoes that change", h.name))
			r.Overwrite = append(slices.Clip(r.Overwrite), last)
			if err := r.readRevisions(); err != nil {
				return err
			}
		default:
			return fmt.Errorf("this copy of the plan is outdated: %s was changed from another copy. Use that copy. "+
				"If that copy is lost, repeat its changes here, and add --overwrite %s", h.name, last)
		}
		if rights := rightsOf(h.Installed); h.ready() && h.isMember() && h.isInstalled() && !slices.Contains(r.revisions.Rights, rights) {
			return fmt.Errorf("this copy of the plan may be outdated: %s has other oidc_ keys or redis_plain_writes, which this copy did not "+
				"apply. Compare the plan with /etc/ballast/ballastd.toml there. If the plan is right, add --overwrite %s", h.name, rights)
		}
	}
	return nil
}

func (r *Run) saveRevisions() error {
	data, _ := json.MarshalIndent(r.revisions, "", "  ") // it has only text
	return durable.ReplaceFile(filepath.Join(r.Dir, revisionsFile), append(data, '\n'), 0o600)
}

// stamp records the revision in the plan and then on every host, before anything else changes.
func (r *Run) stamp(ctx context.Context) error {
	if r.Plan.InPlace {
		return nil
	}
	if err := r.saveRevisions(); err != nil {
		return err
	}
	return r.stampAll(ctx, func(h *host) string {
		if _, succeeded := h.stamps(); succeeded != r.revisions.last() {
			return r.revisions.last() + " " + succeeded
		}
		return r.revisions.last()
	})
}

func (r *Run) stampAll(ctx context.Context, revisionOf func(*host) string) (failures error) {
	for _, h := range r.hosts {
		if revision := revisionOf(h); (h.ready() || h.isOurs()) && h.Revision != revision {
			failures = errors.Join(failures, h.Stamp(ctx, revision))
			h.Revision = revision
		}
	}
	return failures
}
