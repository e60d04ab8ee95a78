// Package scriptcheck finds out what a Lua script does to balances by running it on a scratch Redis
// in memory. Only the command line uses it: no Lua runs in a member.
//
// It works in three steps.
//
//  1. The survey (survey.go) calls the script with a different number in every key and argument.
//     Wherever one of these numbers turns up, in a key that the script uses or in its answer, it
//     shows where that text came from. The survey tries the keys present and absent until the
//     script adds to one or subtracts from one.
//  2. Draft (draft.go) turns these observations into a declaration.
//  3. Check (check.go) runs script and declaration side by side on generated calls (trials.go).
//     Draft does that too, and replaces by "?" whatever did not hold.
//
// Agreement on generated calls is evidence and no proof. So both also report the lines of the
// script that no call reached.
package scriptcheck
