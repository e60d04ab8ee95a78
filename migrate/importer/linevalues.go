package importer

import (
	"hash/maphash"
	"iter"
)

// lineValues stores a number for some of a file's lines, on disk. Write all numbers before reading
// the first one, and read them in the order of lines.
type lineValues struct {
	numbers *keys // stores the line as the hash and the number as the line
	next    func() (key, error, bool)
	stop    func()

	ahead key
	more  bool
	err   error
}

func newLineValues() *lineValues { return &lineValues{numbers: newKeys(maphash.MakeSeed())} }

func (n *lineValues) put(line, number int) error {
	return n.numbers.put(key{hash: [2]uint64{uint64(line)}, line: number})
}

// at returns the number of a line, 0 if there is none.
func (n *lineValues) at(line int) int {
	if n.next == nil {
		n.next, n.stop = iter.Pull2(n.numbers.sorted())
		n.ahead, n.err, n.more = n.next()
	}
	for n.more && n.err == nil && n.ahead.hash[0] < uint64(line) {
		n.ahead, n.err, n.more = n.next()
	}
	if n.more && n.ahead.hash[0] == uint64(line) {
		return n.ahead.line
	}
	return 0
}

// close returns an error if a number could not be read.
func (n *lineValues) close() error {
	if n.stop != nil {
		n.stop()
	}
	n.numbers.close()
	return n.err
}
