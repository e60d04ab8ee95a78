// Package postgrestests moves a table of a real PostgreSQL to a cluster with TLS, and back, with
// the SQL, the Python and the commands that the manual prints.
package postgrestests
