package reconcile

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// BeginSnapshot begins a transaction that reads a user's tables at one moment. If row-level
// security applies to a query in that transaction, the query fails instead of leaving rows out.
const BeginSnapshot = "begin isolation level repeatable read read only; set local row_security = off"

// ExplainRowSecurity adds the remedy to the error with which row-level security has stopped a
// query. It returns any other error, and nil, unchanged.
//
// The view gets a schema of its own, because hosts such as Supabase publish the schema public. Its
// name depends on the query, so that two queries get two views.
func ExplainRowSecurity(err error, conn *pgconn.PgConn, query string) error {
	// The SQLSTATE is that of any missing permission, and the message may be translated.
	if server, is := errors.AsType[*pgconn.PgError](err); !is || server.Routine != "check_enable_rls" {
		return err
	}
	role := pgx.Identifier{cmp.Or(conn.ParameterStatus("session_authorization"), "YOUR_ROLE")}.Sanitize()
	view := fmt.Sprintf("ballast_views.rows_%.3x", sha256.Sum256([]byte(query)))
	return fmt.Errorf(`row-level security may hide rows from the role %[1]s: %[2]w. Create a view as the table's owner, `+
		`or as a role with BYPASSRLS if the table forces row-level security:
  CREATE SCHEMA IF NOT EXISTS ballast_views; GRANT USAGE ON SCHEMA ballast_views TO %[1]s;
  CREATE VIEW %[3]s AS %[4]s;
  GRANT SELECT ON %[3]s TO %[1]s;
Then give the query 'select * from %[3]s'`, role, err, view, strings.TrimRight(query, "; \t\n"))
}
