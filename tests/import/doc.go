// Package importtest runs the programs as a user would. In one test, a development cluster loses
// its leader while a real bank's transactions are imported. In another, it loses its majority.
//
// The bank's data is not part of the project. If ../shared/data/czech-bank is missing beside the
// repository, that test is skipped with a message.
package importtest
