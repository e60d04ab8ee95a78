package pgsink

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/exporter"
)

// The tables of older releases are migrated in place, in two steps.
//
//  1. One transaction adds the new tables and columns. It rewrites no table.
//  2. An old sink follows balances through the entries of a newer cluster version, but drops their
//     new fields. Its rows do not show which entries those are. So if that version is in force, the
//     sink reads the entries up to its position again, and adds what is missing. There is one pass
//     for each version. A column of position says how far it is, so it can be interrupted at any
//     time.

const oldestSchemaVersion = 2

// pass adds what the entries of one cluster version have, and older sinks left out.
type pass struct {
	// version is that of the tables that ddl makes. The entries of cluster version since and later
	// need the pass.
	version, since int
	ddl            string
	// column of position has the entry up to which the pass is done, or null if it is over.
	column   string
	complete func(*batch, *ballastv1.Entry) error
}

var (
	creditPass   = pass{version: 3, since: 3, ddl: ddl3, column: "reread_after", complete: (*batch).complete}
	callerPass   = pass{version: 4, since: 4, ddl: ddl4, column: "callers_after", complete: (*batch).completeCaller}
	additionPass = pass{version: 5, since: 5, ddl: ddl5, column: "additions_after", complete: (*batch).completeAdditions}
	codePass     = pass{version: 6, since: 1, ddl: ddl6, column: "codes_after", complete: (*batch).completeColumns}
	chargePass   = pass{version: 7, since: feature.Charges, ddl: ddl7, column: "charges_after", complete: (*batch).completeCharge}

	suspensionPass = pass{version: 8, since: feature.Suspensions, ddl: ddl8, column: "suspensions_after", complete: (*batch).completeVersion11}
	detailPass     = pass{version: 9, since: 14, ddl: ddl9, column: "details_after", complete: (*batch).completeDetails}

	passes = []pass{creditPass, callerPass, additionPass, codePass, chargePass, suspensionPass, detailPass}
)

// lockForMigration keeps writers and vacuums out, but no reader, so it may wait for long. The
// migration's later locks exclude readers, and new readers would queue behind a request for such a
// lock. So those requests wait only briefly, and the next session tries again.
const lockForMigration = `
	LOCK %s.position, %s.accounts, %s.holds, %s.top_ups, %s.entries IN SHARE ROW EXCLUSIVE MODE;
	SET LOCAL lock_timeout = '100ms'`

// migrate does the first step, for tables of an older version.
func (d *database) migrate(ctx context.Context, tx pgx.Tx, c *Config, from int) error {
	passes := passes[from-oldestSchemaVersion:]
	if _, err := tx.Exec(ctx, d.in(lockForMigration)); err != nil {
		return d.explainMigration(err, from)
	}
	// The tables are locked, so the version is at least that of their newest entry.
	version := uint32(passes[len(passes)-1].since)
	if c.ClusterVersion != nil {
		var err error
		if version, err = c.ClusterVersion(ctx); err != nil {
			return fmt.Errorf("read the cluster version: %w", err)
		}
	}
	prepared, err := d.hasColumn(ctx, tx, detailPass)
	if err != nil {
		return err
	}
	for _, p := range passes {
		if prepared && p.version == detailPass.version {
			continue
		}
		if _, err := tx.Exec(ctx, inSchema(p.ddl, d.schema)); err != nil {
			return d.explainMigration(err, from)
		}
	}
	if d.awaitsRaise = int(version) < detailPass.since; d.awaitsRaise { // see raise.go
		passes = passes[:len(passes)-1]
	}
	if len(passes) > 0 {
		c.Logger.Info("migrating the tables", "schema", d.schema, "from_version", from, "to_version", from+len(passes))
	}
	for _, p := range passes {
		begin := "CASE WHEN $2 AND coalesce(" + p.column + ", 0) < sequence THEN coalesce(" + p.column + ", 0) END"
		_, err := tx.Exec(ctx, d.in("UPDATE %s.position SET schema_version = $1, "+p.column+" = "+begin), p.version, int(version) >= p.since)
		if err != nil {
			return err
		}
	}
	return nil
}

// explainMigration says what to do if the role may not migrate the tables.
func (d *database) explainMigration(err error, from int) error {
	if !isCode(err, notPermitted) {
		return fmt.Errorf("migrate schema %s from version %d: %w", d.schema, from, err)
	}
	return fmt.Errorf("%w: schema %s has version %d, and only the owner of its tables can migrate them: "+
		"run the sink once as the owner, then give the sink's usual role its rights on any new tables: %w",
		ErrOtherVersion, d.schema, from, err)
}

// completePasses does the second step, or what is left of it.
func (s *sink) completePasses(ctx context.Context, d *database) error {
	if err := s.reread(ctx, d); err != nil {
		return err
	}
	if err := s.rereadCallers(ctx, d); err != nil {
		return err
	}
	if err := s.rereadAdditions(ctx, d); err != nil {
		return err
	}
	if err := s.rereadKept(ctx, d, codePass, "group_place, other_debt"); err != nil {
		return err
	}
	if err := s.rereadKept(ctx, d, chargePass, "uncharged"); err != nil {
		return err
	}
	if err := s.rereadKept(ctx, d, suspensionPass, "suspended"); err != nil || d.awaitsRaise {
		return err
	}
	return s.rereadKept(ctx, d, detailPass, "details")
}

// versionBefore returns the version before the first pass that is not over. columns are those of
// position that are not null.
func versionBefore(columns []string) int {
	for _, p := range passes {
		if slices.Contains(columns, p.column) {
			return p.version - 1
		}
	}
	return SchemaVersion
}

// progress returns the entry up to which a pass is done. ok is false if the pass is over.
func (d *database) progress(ctx context.Context, p pass) (done uint64, ok bool, err error) {
	var after *int64
	err = d.conn.QueryRow(ctx, d.in("SELECT "+p.column+" FROM %s.position"), pgx.QueryExecModeExec).Scan(&after)
	if err != nil || after == nil {
		return 0, false, err
	}
	return uint64(*after), true, nil
}

// reread does the pass for cluster version 3, or what is left of it.
func (s *sink) reread(ctx context.Context, d *database) error {
	done, ok, err := d.progress(ctx, creditPass)
	if !ok {
		return err
	}
	s.config.Logger.Info("reading entries again, for what the older sink left out", "after_entry", done, "up_to_entry", d.at.Sequence)
	err = s.rereadFrom(ctx, d, creditPass, done, done)
	var status *client.StatusError
	if !errors.Is(err, client.ErrExpired) || !errors.As(err, &status) || status.OldestSequence == 0 {
		return err
	}
	if err := d.checkExpired(ctx, done, status.OldestSequence); err != nil {
		return err
	}
	s.config.Logger.Warn("older entries have expired; if they set parents, debt limits or calendar caps, those settings are missing "+
		"from the tables",
		"oldest_entry", status.OldestSequence)
	s.refused = false
	return s.rereadFrom(ctx, d, creditPass, done, min(status.OldestSequence-1, d.at.Sequence))
}

// checkExpired refuses to go on if an entry has expired whose kind the old sink did not know. It
// wrote a number for such a kind.
func (d *database) checkExpired(ctx context.Context, after, oldest uint64) error {
	var lost *int64
	err := d.conn.QueryRow(ctx, d.in("SELECT min(sequence) FROM %s.entries WHERE sequence > $1 AND sequence < $2 AND kind ~ '^[0-9]'"),
		pgx.QueryExecModeExec, bigint(after), bigint(oldest)).Scan(&lost)
	if err == nil && lost != nil {
		return fmt.Errorf("%w: an older sink wrote entry %d without its grant, allowance or alert, and the cluster no longer has that entry: "+
			"continue with the tables of another sink that recorded the entry in full", ErrOtherVersion, *lost)
	}
	return err
}

// rereadFrom reads the entries after from. done is how far the tables say that the pass is.
func (s *sink) rereadFrom(ctx context.Context, d *database, p pass, done, from uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	b, read := newBatch(d.at), 0
	for part, err := range s.feed.Watch(ctx, client.Position{Sequence: from}) {
		if err != nil {
			s.refused = ctx.Err() == nil
			return fmt.Errorf("cannot read the entries after %d again: %w", done, err)
		}
		for _, e := range part.GetEntries() {
			if e.GetSequence() > d.at.Sequence {
				break
			}
			if err := p.complete(b, e); err != nil {
				return err
			}
		}
		reached := min(part.GetSequence(), d.at.Sequence)
		if read += len(part.GetEntries()); read < s.config.cautiousBatch() && reached < d.at.Sequence {
			continue
		}
		if err := s.writeReread(ctx, d, p, b, done, reached); err != nil || reached == d.at.Sequence {
			return err
		}
		b, read, done = newBatch(d.at), 0, reached
	}
	return ctx.Err()
}

// rereadKept does a pass, or what is left of it. It passes over the entries that have expired.
func (s *sink) rereadKept(ctx context.Context, d *database, p pass, columns string) error {
	for {
		done, ok, err := d.progress(ctx, p)
		if !ok {
			return err
		}
		s.config.Logger.Info("reading entries again, for new columns", "columns", columns, "after_entry", done, "up_to_entry", d.at.Sequence)
		err = s.rereadFrom(ctx, d, p, done, done)
		var status *client.StatusError
		if !errors.Is(err, client.ErrExpired) || !errors.As(err, &status) || status.OldestSequence <= done+1 {
			return err
		}
		s.config.Logger.Warn("older entries have expired, so new columns stay null in their rows",
			"columns", columns, "oldest_entry", status.OldestSequence)
		s.refused = false
		if err := s.passExpired(ctx, d, p, min(status.OldestSequence-1, d.at.Sequence)); err != nil {
			return err
		}
	}
}

// passExpired moves a pass on to an entry without the feed, a batch at a time.
func (s *sink) passExpired(ctx context.Context, d *database, p pass, until uint64) error {
	done, _, err := d.progress(ctx, p)
	for err == nil && done < until {
		next := min(done+uint64(s.config.cautiousBatch()), until)
		err = s.writeReread(ctx, d, p, newBatch(d.at), done, next)
		done = next
	}
	return err
}

// completeCharge adds what an old sink left out of a charge.
func (b *batch) completeCharge(e *ballastv1.Entry) error {
	if activity.BeginsCharge(e) {
		b.queue("UPDATE %s.entries SET uncharged = $2 WHERE sequence = $1", bigint(e.GetSequence()), uncharged(e))
	}
	return nil
}

// completeVersion11 adds what an old sink left out of an entry of cluster version 11.
func (b *batch) completeVersion11(e *ballastv1.Entry) error {
	return errors.Join(b.completeFreeze(e), b.completeTopUp(e))
}

// completeDetails adds what an old sink left out of an entry of cluster version 14. Without its
// details, a write-off looks like a payment.
func (b *batch) completeDetails(e *ballastv1.Entry) error {
	details, err := exporter.Details(e)
	if details != "" {
		b.queue("UPDATE %s.entries SET details = $2 WHERE sequence = $1 AND details IS DISTINCT FROM $2", bigint(e.GetSequence()), details)
	}
	return err
}

// completeFreeze tells a suspension, which an old sink wrote as a freeze, from a real freeze.
func (b *batch) completeFreeze(e *ballastv1.Entry) error {
	if e.GetFreeze() == nil || activity.IsSystem(e.GetCreditAccount()) {
		return nil
	}
	suspended := e.GetFreeze().GetSuspended()
	b.queue("UPDATE %s.accounts SET suspended = $2 WHERE id = $1 AND suspended <> $2", e.GetCreditAccount(), suspended)
	if !suspended {
		return nil
	}
	details, err := exporter.Details(e)
	b.queue("UPDATE %s.entries SET details = $2 WHERE sequence = $1", bigint(e.GetSequence()), details)
	return err
}

// complete adds what the old sink left out of an entry that it wrote.
func (b *batch) complete(e *ballastv1.Entry) error {
	b.grants.add(e)
	b.setTerms(e)
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED && activity.IsSystem(e.GetCreditAccount()) {
		b.queue("UPDATE %s.accounts SET system = true, floor = NULL WHERE id = $1", e.GetCreditAccount())
	}
	if !hasVersion3Fields(e) {
		return nil
	}
	details, err := exporter.Details(e)
	if err != nil {
		return err
	}
	sequence := bigint(e.GetSequence())
	b.queue(`UPDATE %s.entries SET kind = $2, details = $3, due_time = $4, due_time_ns = nullif($5::bigint, 0), spenders = $6
		WHERE sequence = $1`,
		sequence, opinfo.KindName(e.GetKind()), orNull(details), instant(e.GetDueTime()), e.GetDueTime(), e.GetSpenders())
	if spender := activity.Spender(e); spender != "" {
		b.queue("UPDATE %s.accounts SET last_sequence = $2 WHERE id = ANY ($1) AND last_sequence < $2", e.GetSpenders(), sequence)
		b.queue("UPDATE %s.holds SET spender = $2 WHERE created_sequence = $1", sequence, spender)
	}
	return nil
}

func hasVersion3Fields(e *ballastv1.Entry) bool {
	newKind := e.GetKind() >= ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED
	aboutGrants := len(e.GetParts()) > 0 || e.GetGrant() != nil || e.GetDueTime() != 0
	aboutSpending := len(e.GetSpenders()) > 0 || e.GetOverrun() || e.GetExcess() != 0
	aboutLimits := e.GetParent() != "" || e.GetLimits().GetDebtLimit() != 0 || len(e.GetCalendarCaps()) > 0
	aboutThresholds := e.GetLowBalance().GetIgnoreHolds() || e.GetTopUpPolicy().GetIgnoreHolds() || e.GetTopUpPolicy().GetExpiresIn() != 0
	return newKind || aboutGrants || aboutSpending || aboutLimits || aboutThresholds
}

// writeReread commits what was missing of the entries after one and up to another.
func (s *sink) writeReread(ctx context.Context, d *database, p pass, b *batch, after, until uint64) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	return pgx.BeginFunc(ctx, d.conn, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, d.in("UPDATE %s.position SET "+p.column+" = nullif($2::bigint, sequence) WHERE "+p.column+" = $1"),
			bigint(after), bigint(until))
		if err != nil {
			return err
		}
		if tag.RowsAffected() != 1 {
			return errMoved
		}
		if p.column == codePass.column {
			b.uncoded = stretch{after, until}
		}
		return runSteps(ctx, tx, b, d.insertGrants, d.updateGrants, d.insertParts, d.sendStatements, d.updateCallers, d.inheritCodes)
	})
}
