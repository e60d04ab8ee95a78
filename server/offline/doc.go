// Package offline works on the data directory of a member that does not run. It makes one, restores
// a backup into one, inspects it, converts its log, and recovers from a lost majority. Its tests
// start members on the result, and so are in server/node.
package offline
