package activity

import (
	"cmp"
	"context"
	"errors"
	"uuid"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Source is what made a grant, with the name of its allowance if that has one.
type Source struct {
	Origin    ballastv1.GrantOrigin
	Allowance string
}

// AddSources looks up the Source of each part whose grant has an id that Ballast derived. A grant
// that cannot be read gets none, and the first such error is returned.
func AddSources(ctx context.Context, c *client.Client, events []*Event, options ...client.ReadOption) (failed error) {
	const derived = 8 // the version of such a UUID
	sources := map[string]Source{}
	for _, event := range events {
		for i, part := range event.Entry.GetParts() {
			if id, err := uuid.Parse(part.GetGrant()); err != nil || id[6]>>4 != derived {
				continue
			}
			if _, known := sources[part.GetGrant()]; !known {
				source, err := readSource(ctx, c, part, options)
				sources[part.GetGrant()], failed = source, cmp.Or(failed, err)
			}
			event.Parts[i].Source = sources[part.GetGrant()]
		}
	}
	return failed
}

// readSource asks in two places, because an ended grant is forgotten, and the entry of an open one
// may have expired.
func readSource(ctx context.Context, c *client.Client, part *ballastv1.GrantPart, options []client.ReadOption) (Source, error) {
	if g, err := c.GetGrant(ctx, part.GetGrant(), options...); err == nil {
		return Source{g.GetOrigin(), g.GetAllowance()}, nil
	}
	first, err := c.Entry(ctx, part.GetFirstSequence(), options...)
	if errors.Is(err, client.ErrExpired) {
		return Source{}, nil
	}
	return Source{first.GetGrant().GetOrigin(), first.GetGrant().GetAllowance()}, err
}
