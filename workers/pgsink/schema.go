package pgsink

import (
	_ "embed" // schema.sql
	"fmt"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
)

// SchemaVersion is the version of the tables that this program writes.
const SchemaVersion = 9

// DefaultSchema is the default name of the schema with the tables.
const DefaultSchema = "ballast"

// ddl2 makes the tables of version 2. Each of the others turns the version before it into its own.
var (
	//go:embed schema.sql
	ddl2 string
	//go:embed schema3.sql
	ddl3 string
	//go:embed schema4.sql
	ddl4 string
	//go:embed schema5.sql
	ddl5 string
	//go:embed schema6.sql
	ddl6 string
	//go:embed schema7.sql
	ddl7 string
	//go:embed schema8.sql
	ddl8 string
	//go:embed schema9.sql
	ddl9 string
)

// schemaName matches names that are safe to put into statements.
var schemaName = regexp.MustCompile(`^[a-z_][a-z0-9_]{0,62}$`)

// CheckSchema refuses names that need quotes to keep their letter case, and names that are reserved
// for the server.
func CheckSchema(name string) error {
	if !schemaName.MatchString(name) || strings.HasPrefix(name, "pg_") {
		return fmt.Errorf("schema %q: the name must have 1 to 63 characters (a-z, 0-9 and _), and must not begin with a digit or pg_", name)
	}
	return nil
}

// DDL returns the statements that make the tables in a schema of this name. CheckSchema must have
// accepted the name.
func DDL(name string) string { return inSchema(ddl2+ddl3+ddl4+ddl5+ddl6+ddl7+ddl8+ddl9, name) }

func inSchema(ddl, name string) string {
	made := strings.ReplaceAll(ddl, "ballast.", quoted(name)+".")
	return strings.Replace(made, "CREATE SCHEMA ballast;", createSchema(name), 1)
}

func createSchema(name string) string { return "CREATE SCHEMA " + quoted(name) + ";" }

// quoted allows SQL keywords, such as user or order, as the schema's name.
func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

// in replaces each %s of a statement with the schema's name.
func (d *database) in(statement string) string {
	return strings.ReplaceAll(statement, "%s", quoted(d.schema))
}
