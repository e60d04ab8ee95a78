package childproc

import "testing"

// Whoever asks gets ports that were given to nobody else, although nobody listens on them yet.
func TestPortsAreGivenOnce(t *testing.T) {
	given := map[int]bool{}
	for range 10 { // the process keeps them, and this test may run 20 times
		base, err := FreePorts(block)
		if err != nil {
			t.Fatal(err)
		}
		if given[base] {
			t.Fatalf("ports from %d on were given twice", base)
		}
		given[base] = true
	}
	if _, err := FreePorts(block + 1); err == nil {
		t.Error("more ports than a block has were given")
	}
}

// A process with many small servers must leave blocks for the others.
func TestSinglePortsShareABlock(t *testing.T) {
	given, blocks := map[int]bool{}, map[int]bool{}
	for range block {
		port, err := FreePorts(1)
		if err != nil || given[port] {
			t.Fatalf("port %d was given before: %v", port, err)
		}
		given[port], blocks[(port-lowest)/block] = true, true
	}
	if len(blocks) > block/4 { // two would do, unless another program has some of their ports
		t.Errorf("%d ports took %d blocks", len(given), len(blocks))
	}
}
