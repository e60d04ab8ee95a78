package format

// Fingerprint is what an entry records about the operation that asked for it. With it, history
// tells a retry from another operation in exactly the way that the state's memory does.
//
// From cluster version 3 on, an operation's entry has a fingerprint unless the rest of the entry
// says everything: that is so for the first attempt of a credit, debit or transfer that is in no
// group and has no condition. The zero value means that the entry has none.
type Fingerprint struct {
	// Content is the hash of the operation's content, which includes its group.
	Content uint64
	Attempt uint32
	Kind    Kind
	Place   GroupPlace
}

// GroupPlace says where an operation stood in its atomic group. The numbers are those of
// ballast.v1.GroupPlace. 0: it was in none, or its entry is older than cluster version 4.
type GroupPlace uint8

// Places in a group.
const (
	PlaceFirst  GroupPlace = 1
	PlaceMiddle GroupPlace = 2
	PlaceLast   GroupPlace = 3
)

// PlaceIn returns the place of operation i of n that take effect together.
func PlaceIn(i, n int) GroupPlace {
	switch {
	case n == 1:
		return 0
	case i == 0:
		return PlaceFirst
	case i == n-1:
		return PlaceLast
	}
	return PlaceMiddle
}

// fingerprintBytes is the length of an encoded fingerprint: content 8 | attempt 4 | kind + 64 ×
// place 1.
const fingerprintBytes = 13

func appendFingerprint(dst []byte, d *Draft) []byte {
	return append(le.AppendUint32(le.AppendUint64(dst, d.Content), d.Op.Attempt), byte(d.Op.Kind)+maxKinds*byte(d.Place))
}

// cutFingerprint decodes the fingerprint at the end of b, and returns what comes before it.
func (e *Entry) cutFingerprint(b []byte) ([]byte, error) {
	at := len(b) - fingerprintBytes
	if at < 0 {
		return nil, corrupt("%d bytes for a fingerprint, want %d", len(b), fingerprintBytes)
	}
	e.Fingerprint = Fingerprint{Content: le.Uint64(b[at:]), Attempt: le.Uint32(b[at+8:])}
	e.Fingerprint.Kind, e.Fingerprint.Place = Kind(b[at+12]%maxKinds), GroupPlace(b[at+12]/maxKinds)
	if e.Fingerprint.Attempt == 0 || e.Fingerprint.Kind == 0 {
		return nil, corrupt("a fingerprint of attempt %d and kind %d", e.Fingerprint.Attempt, e.Fingerprint.Kind)
	}
	return b[:at], nil
}
