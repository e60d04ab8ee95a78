package pgsink

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Naming a code makes no entry, so the sink asks the cluster for the names: those of all ledgers
// every namesEvery, and those of one ledger as soon as an entry shows that it or a name is new.
const (
	namesEvery = time.Minute
	// namesTime limits how long the feed waits for one round. The ledgers are in random order, so
	// that later rounds reach those that were left.
	namesTime = 5 * time.Second
)

// codeNames decides when the table of codes is brought up to date.
type codeNames struct {
	due  time.Time
	seen map[codeName]bool
	// changed has the ledgers that cannot wait until due.
	changed []string
}

// codeName is the name of a code in a ledger. Without a name, it stands for a new ledger.
type codeName struct{ ledger, name string }

// codeNameOf returns the name that an entry shows, if it shows one.
func codeNameOf(e *ballastv1.Entry) (_ codeName, ok bool) {
	isNewLedger := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED
	return codeName{e.GetLedger(), e.GetCodeName()}, e.GetCodeName() != "" || isNewLedger
}

// see notes the ledgers of the names that are new.
func (n *codeNames) see(names map[codeName]bool) {
	if n.seen == nil {
		n.seen = map[codeName]bool{}
	}
	for name := range names {
		if !n.seen[name] {
			n.seen[name] = true
			n.changed = append(n.changed, name.ledger)
		}
	}
}

// nameCodes brings the table of codes up to date, if that is due.
func (s *sink) nameCodes(ctx context.Context, d *database) error {
	isDue := !time.Now().Before(s.names.due)
	if s.config.Codes == nil || !isDue && len(s.names.changed) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	rows, _ := d.conn.Query(ctx, d.in("SELECT name FROM %s.ledgers WHERE $1 OR name = ANY ($2::text[]) ORDER BY random()"),
		pgx.QueryExecModeExec, isDue, s.names.changed) // rows has the error
	all, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return err
	}
	ledgers, codes, names := s.readNames(ctx, all)
	_, err = d.conn.Exec(ctx, d.in(`INSERT INTO %s.codes SELECT * FROM unnest($1::text[], $2::bigint[], $3::text[])
		ON CONFLICT (ledger, code) DO UPDATE SET name = excluded.name WHERE codes.name <> excluded.name`),
		pgx.QueryExecModeExec, ledgers, codes, names)
	if err != nil {
		return err
	}
	s.names.changed = nil
	if isDue {
		s.names.due = time.Now().Add(namesEvery)
	}
	return nil
}

// readNames returns the columns of the table of codes, as far as the cluster answers in time.
func (s *sink) readNames(ctx context.Context, all []string) (ledgers []string, codes []int64, names []string) {
	ctx, cancel := context.WithTimeout(ctx, min(namesTime, s.config.Timeout/2))
	defer cancel()
	for _, ledger := range all {
		named, err := s.config.Codes(ctx, ledger)
		if err != nil {
			s.config.Logger.Warn("the names of some codes could not be read; the sink tries again in a minute", "ledger", ledger, "error", err)
			break
		}
		for _, c := range named {
			ledgers = append(ledgers, ledger)
			codes = append(codes, int64(c.GetCode()))
			names = append(names, c.GetName())
		}
	}
	return ledgers, codes, names
}
