// Package linearizability has the nemesis tests. They run clients against a real cluster, inject
// faults, and check the answers that the clients received. README.md describes what is recorded,
// modelled and injected, and what a seed reproduces.
package linearizability
