// Package shadowtests runs ballast shadow beside a real Redis and a real PostgreSQL, with the Lua
// and the SQL that the manual prints.
package shadowtests
