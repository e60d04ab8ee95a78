// Package sim runs whole members, their callers and the programs beside them in virtual time, on a
// simulated network and simulated disks. A seed chooses a story of faults, and the simulator checks
// Ballast's promises. tests/README.md says how to use it, and what it cannot see.
//
//	story.go                        draws a story from a seed; play.go plays it
//	faults.go events.go disaster.go what can happen; endless.go has what does not heal
//	intermittent.go                 what comes and goes
//	together.go                     what hits all members at once
//	spare.go                        what lasts, while members stop that the cluster can spare
//	leadership.go                   what lasts, while the lead is watched
//	network.go host.go disk.go      what replaces the real world
//	routes.go                       blocked ports, and routes that change
//	operator.go                     follows the runbooks
//	observer.go services.go books.go suffering.go  check the promises
//
// Virtual time passes only while every goroutine waits for a channel or a timer. So no code here,
// and none in a member, may sleep or use the network while it holds a sync.Mutex.
package sim
