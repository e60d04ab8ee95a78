package hostinstall

import (
	"context"
	"os"
	"slices"
)

// Preview returns what Install would change, or why it would refuse. It changes nothing, and works
// before the package is installed.
func Preview(ctx context.Context, system System, root string, source Source) (steps []Step, err error) {
	in, units, err := prepare(ctx, system, root, source)
	if err != nil {
		return nil, err
	}
	for _, u := range units {
		_, action, err := in.decide(ctx, u, in.renews(u), slices.ContainsFunc(u.files, in.differs))
		if err != nil {
			return nil, err
		}
		if action != Unchanged {
			steps = append(steps, Step{u.name, action})
		}
	}
	if in.old, err = in.oldUnits(ctx); err != nil {
		return nil, err
	}
	steps = append(steps, in.replacements()...)
	for _, name := range in.unplanned(units) {
		steps = append(steps, Step{name, Removed})
	}
	return steps, nil
}

// differs reports whether a file lacks its planned content, owner or mode.
func (in *installation) differs(f file) bool {
	found, unreadable := os.ReadFile(in.at(f.path))
	info, missing := os.Stat(in.at(f.path))
	uid, gid, unknown := in.system.Owner(f.group)
	return unreadable != nil || missing != nil || unknown != nil || !slices.Equal(found, f.content) || !isProtected(info, uid, gid, f.mode)
}
