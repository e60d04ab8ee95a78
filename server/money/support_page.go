package money

import (
	"encoding/base64"
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/server/outcome"
)

// defaultRefusals is how many refusals a page has if its request names no size.
const defaultRefusals = 20

// supportPage is a page of entries and refusals that a caller asks SupportService for.
type supportPage struct {
	entries, refusals int // the most on the page
	// after is the last entry of the pages before, and below has the Place of their last refusal in
	// each bucket. An account's refusals are all in one bucket, and use the first number.
	after uint64
	below [ledger.RefusalBuckets]uint64
}

// A token has its version, then after, then below without the zeros at its end, all as varints.
const (
	supportTokenVersion = 's'
	maxSupportToken     = 2 * binary.MaxVarintLen64 * (2 + ledger.RefusalBuckets)
)

func supportPageOf(size uint32, token string) (p *supportPage, failure *outcome.Failure) {
	p = &supportPage{refusals: defaultRefusals}
	p.entries, failure = pageSize(size)
	if size != 0 {
		p.refusals = p.entries
	}
	if failure == nil && token != "" && !p.readToken(token) {
		failure = outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(token))
	}
	return p, failure
}

func (p *supportPage) readToken(token string) bool {
	if len(token) > maxSupportToken {
		return false
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) < 2 || b[0] != supportTokenVersion {
		return false
	}
	var numbers []uint64
	for b = b[1:]; len(b) > 0; {
		n, size := binary.Uvarint(b)
		if size <= 0 {
			return false
		}
		numbers, b = append(numbers, n), b[size:]
	}
	p.after = numbers[0]
	return copy(p.below[:], numbers[1:]) == len(numbers)-1
}

// nextToken returns the field next_page_token, once p has moved past its entries and refusals.
func (p *supportPage) nextToken(more bool) *string {
	if !more {
		return new("")
	}
	b, below := binary.AppendUvarint([]byte{supportTokenVersion}, p.after), p.below[:]
	for len(below) > 0 && below[len(below)-1] == 0 {
		below = below[:len(below)-1]
	}
	for _, place := range below {
		b = binary.AppendUvarint(b, place)
	}
	return new(base64.RawURLEncoding.EncodeToString(b))
}
