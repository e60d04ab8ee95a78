// Package lab tests what an operator gets: the Debian package, the service unit and
// docs/operating/plans.md. It simulates three hosts on this machine, each with systemd as PID
// 1. README.md explains how it works, what it needs and what it leaves untouched.
//
// The tests need the build tag "lab". Run them with `make test-lab`.
package lab
