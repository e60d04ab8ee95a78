package main

import (
	"context"
	"sync"

	"github.com/ballastdb/ballast/internal/garbage"
	"github.com/ballastdb/ballast/internal/resources"
)

// garbageOfCommand is for the commands that load a whole state, such as restore and recover. With
// Go's default, the heap could grow to twice the state, and a member's machine has less than that.
var garbageOfCommand = garbage.Budget{Bytes: 256 << 20, Most: 100, Least: 10}

// limitGarbage keeps garbage small until stop is called. The limit of the machine or container is
// not enough for that, because a member may use the same memory.
func limitGarbage() (stop func()) {
	resources.FindMemoryLimit().Collect()
	ctx, cancel := context.WithCancel(context.Background())
	var keeping sync.WaitGroup
	keeping.Go(func() { garbageOfCommand.Keep(ctx) })
	return func() {
		cancel()
		keeping.Wait()
	}
}
