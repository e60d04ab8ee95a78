package pgsink

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// grantChanges is what a batch changes in grants.
type grantChanges struct {
	list       []*grantChange
	bySequence map[uint64]*grantChange // by the entry that made the grant
	parts      newRows                 // of grant_parts
}

// grantChange is what a batch changes in one grant.
type grantChange struct {
	first, last uint64
	scale       uint32
	// made is the entry that made the grant; nil if that was before the batch.
	made                      *ballastv1.Entry
	left, held                int64
	expired, revoked, carried int64      // added
	expires                   *time.Time // nil: as it was
	deferred                  decimal    // not valid: as it was
}

// add applies what an entry says about grants.
func (g *grantChanges) add(e *ballastv1.Entry) {
	for i, part := range e.GetParts() {
		c, effect := g.change(e, part.GetFirstSequence()), activity.PartEffect(e, part)
		c.left, c.held = part.GetLeft(), part.GetHeld()
		if effect == activity.PartCarried {
			c.carried += part.GetAmount()
		}
		c.revoked += chargedBack(effect, part)
		c.setValue(part.GetValue())
		g.parts.integer(bigint(c.last)).integer(int64(i + 1)).integer(bigint(c.first)).text(effect)
		g.parts.decimal(numeric(part.GetAmount(), c.scale)).decimal(deferredChange(part, c.scale))
		g.parts.end()
	}
	said := e.GetGrant()
	if said == nil {
		return
	}
	c := g.change(e, said.GetFirstSequence())
	c.left, c.held = said.GetLeft(), said.GetHeld()
	c.setValue(said.GetValue())
	switch kind := e.GetKind(); {
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_EXPIRED:
		c.expired += e.GetAmount()
		return // if the cluster has forgotten the grant, the entry lacks its terms
	case kind == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED:
		c.revoked += e.GetAmount()
	case c.first == e.GetSequence():
		c.made = e
	}
	c.expires = instant(said.GetExpiresAt())
}

func (g *grantChanges) change(e *ballastv1.Entry, first uint64) *grantChange {
	c := g.bySequence[first]
	if c == nil {
		c = &grantChange{first: first, scale: e.GetScale()}
		g.bySequence[first], g.list = c, append(g.list, c)
	}
	c.last = e.GetSequence()
	return c
}

func (d *database) insertGrants(ctx context.Context, tx pgx.Tx, b *batch) error {
	var rows newRows
	for _, c := range b.grants.list {
		if g := c.made.GetGrant(); g != nil {
			rows.integer(bigint(c.first)).text(g.GetId()).text(c.made.GetCreditAccount()).text(activity.OriginName(g.GetOrigin()))
			rows.integer(int64(g.GetPriority())).boolean(g.GetFree())
			for _, units := range []int64{g.GetAmount(), c.left, c.held, c.expired, c.revoked, c.carried} {
				rows.decimal(numeric(units, c.scale))
			}
			rows.timeOrNull(instant(activity.EffectiveTime(c.made))).timeOrNull(c.expires).integer(bigint(c.last))
			rows.decimal(priceOf(g, c.scale)).textOrNull(g.GetValue().GetCurrency()).decimal(c.deferred)
			rows.end()
		}
	}
	return d.copyRows(ctx, tx, "grants", &rows,
		"created_sequence", "id", "account", "origin",
		"priority", "free",
		"amount", "remaining", "held", "expired", "revoked", "carried",
		"created", "expires", "last_sequence",
		"price", "currency", "deferred")
}

// updateGrants changes grants that existed before the batch.
func (d *database) updateGrants(ctx context.Context, tx pgx.Tx, b *batch) error {
	var first, last []int64
	var left, held, expired, revoked, carried, deferred []decimal
	var expires []*time.Time
	for _, c := range b.grants.list {
		if c.made == nil {
			first, last, expires = append(first, bigint(c.first)), append(last, bigint(c.last)), append(expires, c.expires)
			left, held = append(left, numeric(c.left, c.scale)), append(held, numeric(c.held, c.scale))
			expired, revoked = append(expired, numeric(c.expired, c.scale)), append(revoked, numeric(c.revoked, c.scale))
			carried, deferred = append(carried, numeric(c.carried, c.scale)), append(deferred, c.deferred)
		}
	}
	if len(first) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, d.in(`
		UPDATE %s.grants g SET
			remaining = u.remaining, held = u.held, expired = g.expired + u.expired, revoked = g.revoked + u.revoked,
			carried = g.carried + u.carried, expires = coalesce(u.expires, g.expires), last_sequence = u.last,
			deferred = coalesce(u.deferred, g.deferred)
		FROM unnest($1::bigint[], $2::numeric[], $3::numeric[], $4::numeric[], $5::numeric[], $6::numeric[], $7::timestamptz[], $8::bigint[],
			$9::numeric[]) AS u (first, remaining, held, expired, revoked, carried, expires, last, deferred)
		WHERE g.created_sequence = u.first`), first, left, held, expired, revoked, carried, expires, last, deferred)
	if err != nil {
		return err
	}
	return expected(tag.RowsAffected(), len(first), "grants")
}

func (d *database) insertParts(ctx context.Context, tx pgx.Tx, b *batch) error {
	return d.copyRows(ctx, tx, "grant_parts", &b.grants.parts, "sequence", "part", "grant_sequence", "effect", "amount", "deferred_change")
}
