// Package roster keeps the members' addresses in the replicated state. They tell clients and
// operators where to reach the member that raft's configuration lists by id. Raft decides which
// members vote, not the roster.
//
//	record | index 8 | lengths 4 x 2 | id 192 | member address 264 | client address 264 |
//	       | operator address 264 | flags 1 | zero 3 | newest cluster version 4 | replaces 16 |
//
// The roster also keeps the newest cluster version that each member's program supports, so that the
// version is not raised above that of a member that cannot be asked. And it keeps which member a
// new one is to replace, so that an interrupted replacement can be finished. Flag bit 0 means that
// the member stays a non-voter.
//
// Some records are no members, but the Precautions of a restore.
//
// A free record has an empty id. The lowest free record is reused first, so that every member has
// the same pages.
package roster

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Limits for a member's fields, in bytes.
const (
	MaxID      = 192
	MaxAddress = 264
	// MaxMembers is the largest number of members.
	MaxMembers = 128
)

// Layout of a record.
const (
	RecordBytes = 1024

	offLengths = 8
	offID      = 16
	offMember  = offID + MaxID
	offClient  = offMember + MaxAddress
	offOperate = offClient + MaxAddress
	offFlags   = offOperate + MaxAddress
	offNewest  = offFlags + 4
	offReplace = offNewest + 4

	flagStay = 1 << 0
)

// Errors.
var (
	// ErrFull: there are already MaxMembers members.
	ErrFull = errors.New("the roster is full")
	// ErrUnknown: there is no such member.
	ErrUnknown = errors.New("no such member in the roster")
	// ErrInvalid: a field is outside its limits.
	ErrInvalid = errors.New("member is not valid")
)

// Member is a member's raft server id and its addresses, each host:port. An address is empty if it
// was not announced.
type Member struct {
	ID, MemberAddress, ClientAddress, OperatorAddress string
	// StayNonVoter means that the member is to stay a non-voter. Otherwise a leader promotes it
	// automatically.
	StayNonVoter bool
	// NewestVersion is the newest cluster version that the member's program supports. 0: not
	// reported yet.
	NewestVersion uint32
	// Replaces is the incarnation, a UUID, of the member that this one is to replace. Zero: none.
	Replaces [16]byte
}

// Validate checks the limits. Its error wraps ErrInvalid.
func (m Member) Validate() error {
	if m.ID == "" || len(m.ID) > MaxID {
		return fmt.Errorf("%w: the member id has %d bytes, want 1 to %d", ErrInvalid, len(m.ID), MaxID)
	}
	for _, a := range []string{m.MemberAddress, m.ClientAddress, m.OperatorAddress} {
		if len(a) > MaxAddress {
			return fmt.Errorf("%w: an address has %d bytes, want at most %d", ErrInvalid, len(a), MaxAddress)
		}
	}
	return nil
}

// Roster is the table of members.
type Roster struct{ table *page.Table }

// New declares the table in a space. id identifies the table in all stored pages.
func New(space *page.Space, id uint8) *Roster { return &Roster{space.Table(id, RecordBytes)} }

// Put records a member at a log index. It replaces an existing record with the same id.
func (r *Roster) Put(index uint64, m Member) error {
	if err := m.Validate(); err != nil {
		return err
	}
	slot, found := r.find(m.ID)
	if !found {
		slot, found = r.find("") // a free record
	}
	if found {
		if decode(r.table.Get(slot)) == m {
			return nil
		}
		rec := r.table.Begin(slot)
		clear(rec[offLengths:])
		encode(rec, m)
		r.table.End(slot, index)
		return nil
	}
	if r.table.Len() == MaxMembers {
		return fmt.Errorf("%w: %d members", ErrFull, MaxMembers)
	}
	slot, rec := r.table.Append(index)
	encode(rec, m)
	r.table.End(slot, index)
	return nil
}

// Remove frees a member's record.
func (r *Roster) Remove(index uint64, id string) error {
	slot, found := r.find(id)
	if !found || id == "" {
		return fmt.Errorf("%w: %q", ErrUnknown, id)
	}
	clear(r.table.Begin(slot)[offLengths:])
	r.table.End(slot, index)
	return nil
}

// Member returns the member with an id.
func (r *Roster) Member(id string) (Member, bool) {
	slot, found := r.find(id)
	if !found || id == "" {
		return Member{}, false
	}
	return decode(r.table.Get(slot)), true
}

// Members returns all members, in order of their records.
func (r *Roster) Members() []Member {
	var all []Member
	for slot := range r.table.Len() {
		if m := decode(r.table.Get(slot)); m.ID != "" && !isPrecaution(r.table.Get(slot)) {
			all = append(all, m)
		}
	}
	return all
}

// Check returns an error if the loaded records are not a valid roster.
func (r *Roster) Check() error {
	if r.table.Len() > MaxMembers {
		return fmt.Errorf("%w: %d records, want at most %d", ErrInvalid, r.table.Len(), MaxMembers)
	}
	for slot := range r.table.Len() {
		rec := r.table.Get(slot)
		for i, most := range []int{MaxID, MaxAddress, MaxAddress, MaxAddress} {
			if n := length(rec, i); n > most {
				return fmt.Errorf("%w: record %d has a field of %d bytes, want at most %d", ErrInvalid, slot, n, most)
			}
		}
		if flags := rec[offFlags]; flags&^flagStay != 0 {
			return fmt.Errorf("%w: record %d has flags %#x, but this program knows only %#x", ErrInvalid, slot, flags, flagStay)
		}
	}
	return nil
}

func (r *Roster) find(id string) (uint64, bool) {
	for slot := range r.table.Len() {
		rec := r.table.Get(slot)
		if string(rec[offID:offID+length(rec, 0)]) == id {
			return slot, true
		}
	}
	return 0, false
}

func length(rec []byte, field int) int {
	return int(binary.LittleEndian.Uint16(rec[offLengths+2*field:]))
}

func encode(rec []byte, m Member) {
	for i, f := range []struct {
		at   int
		text string
	}{{offID, m.ID}, {offMember, m.MemberAddress}, {offClient, m.ClientAddress}, {offOperate, m.OperatorAddress}} {
		binary.LittleEndian.PutUint16(rec[offLengths+2*i:], uint16(len(f.text)))
		copy(rec[f.at:], f.text)
	}
	if m.StayNonVoter {
		rec[offFlags] = flagStay
	}
	binary.LittleEndian.PutUint32(rec[offNewest:], m.NewestVersion)
	copy(rec[offReplace:], m.Replaces[:])
}

func decode(rec []byte) Member {
	text := func(field, at int) string { return string(rec[at : at+length(rec, field)]) }
	return Member{
		ID: text(0, offID), MemberAddress: text(1, offMember), ClientAddress: text(2, offClient), OperatorAddress: text(3, offOperate),
		StayNonVoter: rec[offFlags]&flagStay != 0, NewestVersion: binary.LittleEndian.Uint32(rec[offNewest:]),
		Replaces: [16]byte(rec[offReplace:]),
	}
}
