// Package ballastv1 has the messages and gRPC services of Ballast. They are generated from the
// .proto files in this directory.
//
// Most programs call a cluster through [github.com/ballastdb/ballast/client], which finds the
// leader and retries safely. They need this package for the types of its answers, such as [Account]
// and [Entry], and for lists of [Operation].
//
// Amounts are minor units of the account's ledger, such as cents. Later releases may add fields and
// values of enums, so a program must tolerate those that it does not know.
package ballastv1
