// Package oldhistory is what ballastd tells ballast about a history that a restore has replaced.
// Only ballastd can read an archive's objects or a data directory, and only ballast talks to a
// cluster. The form is not stored, and is no interface for other programs.
package oldhistory

import (
	"encoding/gob"
	"errors"
	"fmt"
	"hash/fnv"
	"io"

	"google.golang.org/protobuf/proto"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Outline has a Mark for each entry of a history, to find where another history leaves it.
type Outline struct {
	// After is the sequence number before the first entry that has not expired.
	After uint64
	// Marks has Unreadable for an entry that cannot be read.
	Marks []uint64
}

// Unreadable stands for the Mark of an entry that cannot be read.
const Unreadable uint64 = 0

// Mark tells an entry from one that another history has under its sequence number.
func Mark(logTime int64, operationID string, amount, debitPosted, creditPosted int64) uint64 {
	h := fnv.New64a()
	_, _ = fmt.Fprint(h, logTime, amount, debitPosted, creditPosted, " ", operationID) // it never fails
	return h.Sum64()
}

// Rest is the end of a history, from an entry on.
type Rest struct {
	Steps []Step
	// Time is the log time at its end, in Unix nanoseconds.
	Time int64
	// ClusterVersion is the version at its end.
	ClusterVersion uint32
	// HighestLost is the highest number that its own earlier restores have left in doubt, or 0.
	HighestLost uint64
	// Cards and Tokens are those of the state at its end. They are empty if Damage.EndUnknown.
	Cards  []Card
	Tokens []Token
	// Labels has the final labels of the accounts whose labels the steps change. It is empty if
	// Damage.EndUnknown. The steps' operations may have erased values, or those of a refused try.
	Labels map[string]map[string]string
	// StaffLimits has a row for each ledger. It is empty if Damage.EndUnknown.
	StaffLimits []StaffLimit
	Damage      Damage
}

// Damage describes what cannot be read of a history.
type Damage struct {
	// Findings has a sentence for each gap.
	Findings []string
	// EndUnknown means that the log could not be applied to its end. The entries then end where the
	// journal does, and the state at the history's end is not known.
	EndUnknown bool
	// Stopped says before which fatal entry of the log the replay has stopped, or is empty.
	Stopped string
	// Doubt is nil unless some entries may come from a fatal operation.
	Doubt *Doubt
}

// Doubt describes the entries at the end of a history that may come from a fatal operation: the
// member has never applied them, or it has applied a log entry at which the replay stopped.
type Doubt struct {
	// After is the last entry before them.
	After uint64
	// SafeFor is the version of a program that can apply them, or empty if none is known.
	SafeFor string
}

// Step is an entry, and the operation that asked for it. Operation is nil if there is none, or if
// the log with it is gone.
type Step struct {
	Entry     *ballastv1.Entry
	Operation *ballastv1.Operation
	// Payment names the card of the entry's top-up. It is empty if the state at the history's end
	// has forgotten that top-up.
	Payment string
	// Partial means that Entry comes from tables whose sink has not recorded all of it.
	Partial bool
}

// Unreadable reports whether the step only keeps the place of an entry that cannot be read. Its
// Entry then has nothing but the sequence number.
func (s Step) Unreadable() bool {
	return s.Entry.GetKind() == ballastv1.EntryKind_ENTRY_KIND_UNSPECIFIED
}

// Card is an account with a top-up policy, and the charges that may have followed.
type Card struct {
	Account, Ledger string
	Scale           uint32
	// Charges has the open top-up, if there is one, and then the next few that the policy would
	// make.
	Charges []Charge
}

// Charge is a top-up that is open or does not exist yet.
type Charge struct {
	ID, Payment string
	// Amount is in minor units. With Guessed, it is the target of a policy that has no fixed
	// amount.
	Amount        int64
	Open, Guessed bool
	// Price is what the card is charged for Amount, or 0. Currency is empty for the ledger's asset.
	Price    int64
	Currency string
}

// Token identifies one secret of a caller's token. Times are in Unix nanoseconds.
type Token struct {
	Name    string
	Created int64
	Expires int64
	// Replaced means that the token has a newer secret.
	Replaced bool
}

// StaffLimit is a ledger's daily limit for staff.
type StaffLimit struct {
	Ledger string
	Scale  uint32
	// Amount is in minor units, or NoLimit.
	Amount int64
}

// NoLimit is the Amount of a ledger without a limit for staff.
const NoLimit = -1

// stepsAtOnce keeps each message far below gob's limit.
const stepsAtOnce = 1000

// encodedStep is a Step whose messages are encoded.
type encodedStep struct {
	Entry, Operation []byte
	Payment          string
}

// Write writes an outline.
func (o *Outline) Write(w io.Writer) error { return gob.NewEncoder(w).Encode(o) }

// Read reads what Write wrote.
func (o *Outline) Read(r io.Reader) error { return gob.NewDecoder(r).Decode(o) }

// Write writes the steps in parts, then an empty part, and then the other fields.
func (r *Rest) Write(w io.Writer) error {
	encoder := gob.NewEncoder(w)
	for steps := r.Steps; ; {
		part := make([]encodedStep, min(len(steps), stepsAtOnce))
		for i := range part {
			var entryErr, operationErr error
			part[i].Payment = steps[i].Payment
			part[i].Entry, entryErr = proto.Marshal(steps[i].Entry)
			part[i].Operation, operationErr = proto.Marshal(steps[i].Operation)
			if err := errors.Join(entryErr, operationErr); err != nil {
				return err
			}
		}
		if err := encoder.Encode(part); err != nil {
			return err
		}
		if len(part) == 0 {
			return errors.Join(encoder.Encode(r.Time), encoder.Encode(r.Cards), encoder.Encode(r.Tokens), encoder.Encode(r.Damage),
				encoder.Encode(r.Labels), encoder.Encode(r.StaffLimits), encoder.Encode(r.ClusterVersion), encoder.Encode(r.HighestLost))
		}
		steps = steps[len(part):]
	}
}

// Read reads what Write wrote.
func (r *Rest) Read(from io.Reader) error {
	decoder := gob.NewDecoder(from)
	for {
		var part []encodedStep
		if err := decoder.Decode(&part); err != nil {
			return err
		}
		if len(part) == 0 {
			return errors.Join(decoder.Decode(&r.Time), decoder.Decode(&r.Cards), decoder.Decode(&r.Tokens), decoder.Decode(&r.Damage),
				decoder.Decode(&r.Labels), decoder.Decode(&r.StaffLimits), decoder.Decode(&r.ClusterVersion), decoder.Decode(&r.HighestLost))
		}
		for _, encoded := range part {
			step := Step{Entry: &ballastv1.Entry{}, Payment: encoded.Payment}
			err := proto.Unmarshal(encoded.Entry, step.Entry)
			if err == nil && len(encoded.Operation) > 0 {
				step.Operation = &ballastv1.Operation{}
				err = proto.Unmarshal(encoded.Operation, step.Operation)
			}
			if err != nil {
				return err
			}
			r.Steps = append(r.Steps, step)
		}
	}
}
