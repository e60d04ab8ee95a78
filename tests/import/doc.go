// Package importtest runs the programs as a user would. In one test, a development cluster loses
// its leader while a real bank's transactions are imported. In another, it loses its majority.
//
// The bank's data is not part of the project. Without it that test is skipped: see
// tests/README.md.
package importtest
