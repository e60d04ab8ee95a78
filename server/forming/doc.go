// Package forming brings a member into its cluster: it forms a new one, if a permit allows that, or
// joins one that exists. Later it keeps the addresses of the member recorded.
// server/forming/README.md has the steps and why they are safe.
package forming
