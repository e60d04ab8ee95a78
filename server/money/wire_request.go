package money

import (
	"errors"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding"
	encodingproto "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// The wire_*.go files decode the requests of streams and encode the answers without the generated
// code. That code needs several allocations for each operation, which would take a large part of a
// leader's time. Everything that these files do not know goes through the generated code: rare
// operations, fields of later versions, and all refusals. So they only make requests faster and
// never change their meaning.

// streamFrame is an encoded SubmitStreamRequest.
type streamFrame struct {
	data []byte
	// buffer is the memory of data, from requestBuffers.
	buffer *[]byte
	// refused is why the caller is not allowed to make this request, or nil.
	refused *outcome.Failure
}

// streamAnswer is an encoded SubmitStreamResponse. Once it is sent, its memory is reused.
type streamAnswer []byte

// wireCodec is gRPC's protobuf codec, except that it passes frames on unchanged.
type wireCodec struct{ encoding.CodecV2 }

// Codec is required for a gRPC server that serves Service, whose streams are decoded and encoded by
// hand.
func Codec() grpc.ServerOption {
	return grpc.ForceServerCodecV2(newWireCodec())
}

func newWireCodec() wireCodec { return wireCodec{encoding.GetCodecV2(encodingproto.Name)} }

// Marshal implements encoding.CodecV2.
func (c wireCodec) Marshal(v any) (mem.BufferSlice, error) {
	switch a := v.(type) {
	case streamAnswer:
		return mem.BufferSlice{mem.NewBuffer(new([]byte(a)), requestBuffers)}, nil
	case unsentAnswer:
		return mem.BufferSlice{a.Buffer}, nil
	}
	return c.CodecV2.Marshal(v)
}

// Unmarshal implements encoding.CodecV2. It copies a frame, because gRPC's buffer may be up to
// eight times as large and would stay in memory until the answer.
func (c wireCodec) Unmarshal(data mem.BufferSlice, v any) error {
	if f, ok := v.(*streamFrame); ok {
		f.buffer = requestBuffers.Get(data.Len())
		f.data = *f.buffer
		data.CopyTo(f.data)
		return nil
	}
	return c.CodecV2.Unmarshal(data, v)
}

// streamRequest is a request of a stream. Its operations are still encoded.
type streamRequest struct {
	tag        uint64
	timeout    int64 // nanoseconds
	hasShed    bool
	operations wireOperations
}

// wireOperations are the encoded operations of one request.
type wireOperations struct {
	data  []byte // the frame
	spans []span // where the operations are in data
	// haveEffects is set if hasEffect is true of one of them.
	haveEffects bool
	borrowed    borrowed
}

// span is a part of a frame. A frame has at most 2 MiB.
type span struct{ from, to uint32 }

var errMalformed = errors.New("cannot parse invalid wire-format data")

// readStreamRequest finds the parts of a frame without decoding the operations: see
// wireOperations.encode.
func readStreamRequest(data []byte) (r streamRequest, err error) {
	r.operations.data = data
	for at := 0; at < len(data); {
		number, kind, n := protowire.ConsumeTag(data[at:])
		if n < 0 || number > protowire.MaxValidNumber { // protowire itself accepts larger ones
			return r, errMalformed
		}
		at += n
		if n = protowire.ConsumeFieldValue(number, kind, data[at:]); n < 0 {
			return r, errMalformed
		}
		switch protowire.EncodeTag(number, kind) {
		case moneywire.RequestTag:
			r.tag, _ = protowire.ConsumeVarint(data[at:])
		case moneywire.RequestTimeout:
			v, _ := protowire.ConsumeVarint(data[at:])
			r.timeout = int64(v)
		case moneywire.RequestHasShed:
			v, _ := protowire.ConsumeVarint(data[at:])
			r.hasShed = v != 0
		case moneywire.RequestOperations:
			_, head := protowire.ConsumeVarint(data[at:])
			r.operations.add(span{uint32(at + head), uint32(at + n)})
		}
		at += n
	}
	return r, nil
}

// add adds an operation. The first one is used to estimate how many there will be.
func (w *wireOperations) add(s span) {
	if w.spans == nil {
		w.spans = make([]span, 0, len(w.data)/int(s.to-s.from+2)+1)
	}
	w.spans = append(w.spans, s)
}

// undecodable ends a stream after an invalid message, with gRPC's own error.
func undecodable(err error) error {
	return status.Errorf(codes.Internal, "grpc: failed to unmarshal the received message: %v", err)
}

func (w *wireOperations) count() int { return len(w.spans) }

func (w *wireOperations) at(i int) []byte { return w.data[w.spans[i].from:w.spans[i].to] }

// encode checks the operations as one request and encodes them for a proposal: see encodeRequest.
// err: they cannot be decoded.
func (w *wireOperations) encode(a *admission) (encoded []byte, failure *outcome.Failure, err error) {
	if failure := checkCount(w.count()); failure != nil {
		return nil, failure, nil
	}
	if encoded, ok := w.encodeSimple(a); ok {
		return encoded, nil, nil
	}
	operations, err := w.decode()
	if err != nil {
		return nil, nil, err
	}
	w.haveEffects = slices.ContainsFunc(operations, hasEffect)
	encoded, failure = encodeRequest(operations, a)
	return encoded, failure, nil
}

// decode decodes all operations with the generated code.
func (w *wireOperations) decode() ([]*ballastv1.Operation, error) {
	operations := make([]*ballastv1.Operation, len(w.spans))
	for i := range operations {
		operations[i] = new(ballastv1.Operation)
		if err := proto.Unmarshal(w.at(i), operations[i]); err != nil {
			return nil, err
		}
	}
	return operations, nil
}

// account returns the account that operation i names on a side, or "".
func (w *wireOperations) account(i int, side format.Side) string {
	if side == format.SideNone {
		return ""
	}
	var op ballastv1.Operation
	if proto.Unmarshal(w.at(i), &op) != nil {
		return "" // impossible: it was decoded when it was queued
	}
	return accountOn(&op, side)
}
