package format

import "encoding/binary"

// coder writes or reads the fields that cluster version 3 added to operations and entries. One
// function per type lists the fields for both directions, so the two cannot disagree.
//
// Numbers are varints in their shortest form, and texts have their length before them. A value has
// exactly one encoding. After the first failure, all reads leave their targets unchanged.
type coder struct {
	b       []byte
	reading bool
	failed  bool
}

// require fails the read unless the condition holds.
func (c *coder) require(condition bool) {
	if c.reading && !condition {
		c.failed, c.b = true, nil
	}
}

// done reports whether all bytes were read without a failure.
func (c *coder) done() bool { return !c.failed && len(c.b) == 0 }

func codeUint[T ~uint8 | ~uint32 | ~uint64](c *coder, v *T) {
	if !c.reading {
		c.b = binary.AppendUvarint(c.b, uint64(*v))
		return
	}
	n, size := binary.Uvarint(c.b)
	shortest := size == 1 || size > 1 && c.b[size-1] != 0
	if c.require(shortest && uint64(T(n)) == n); !c.failed {
		*v, c.b = T(n), c.b[size:]
	}
}

// ints codes signed numbers in zigzag form.
func (c *coder) ints(values ...*int64) {
	for _, v := range values {
		zigzag := uint64(*v<<1) ^ uint64(*v>>63)
		if codeUint(c, &zigzag); c.reading {
			*v = int64(zigzag>>1) ^ -int64(zigzag&1)
		}
	}
}

// optionalInt codes a number that is there only if it is not 0.
func (c *coder) optionalInt(has bool, v *int64) {
	if has {
		c.ints(v)
		c.require(*v != 0)
	}
}

// flags codes booleans as the bits of one number, the first one lowest. A bit beyond them fails the
// read, so a later version can add fields behind a new flag.
func (c *coder) flags(values ...*bool) {
	var bits uint64
	for i, v := range values {
		bits |= uint64(bit(*v)) << i
	}
	codeUint(c, &bits)
	if c.require(bits>>len(values) == 0); c.reading {
		for i, v := range values {
			*v = bits>>i&1 != 0
		}
	}
}

// bytes codes a text of up to MaxIDLen bytes. What it reads aliases the buffer.
func (c *coder) bytes(v *[]byte) { c.bytesUpTo(v, MaxIDLen) }

func (c *coder) bytesUpTo(v *[]byte, limit uint64) {
	n := uint64(len(*v))
	if codeUint(c, &n); !c.reading {
		c.b = append(c.b, *v...)
		return
	}
	c.require(n <= limit && n <= uint64(len(c.b)))
	if !c.failed && n > 0 {
		*v, c.b = c.b[:n:n], c.b[n:]
	}
}

func (c *coder) text(v *string) {
	if !c.reading {
		c.b = append(binary.AppendUvarint(c.b, uint64(len(*v))), *v...)
		return
	}
	var b []byte
	c.bytes(&b)
	*v = string(b)
}

// length codes the length of a list of at most limit elements. When reading, it makes the list. The
// caller then codes each element.
func length[T any](c *coder, list *[]T, limit int) {
	n := uint64(len(*list))
	codeUint(c, &n)
	if c.require(n <= uint64(min(limit, len(c.b)))); c.reading && !c.failed && n > 0 {
		*list = make([]T, n)
	}
}

// present reports whether an optional part follows. When reading, it makes the part.
func present[T any](c *coder, has bool, part **T) bool {
	if has && c.reading {
		*part = new(T)
	}
	return has
}
