package client

import (
	"math"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// response is a SubmitStreamResponse whose results are still encoded. Each caller decodes its own
// in its own goroutine.
type response struct {
	tag     uint64
	failure *ballastv1.StreamFailure // nil if the request was answered
	logTime int64                    // Unix nanoseconds
	results wireResults
	// queueDelay is how long the request waited behind a backlog, or 0.
	queueDelay time.Duration
	// bug is the panic that has kept the message from being read, or nil.
	bug error
}

// wireResults are encoded results, each with its tag and length.
type wireResults struct {
	data  []byte
	count int
}

// readResponse splits a message into its fields.
func readResponse(data []byte) (r response, err error) {
	if r.readSimple(data) {
		return r, nil
	}
	var m ballastv1.SubmitStreamResponse
	if err := proto.Unmarshal(data, &m); err != nil {
		return response{}, err
	}
	r = response{tag: m.GetTag(), failure: m.GetFailure(), logTime: m.GetResponse().GetLogTime()}
	r.queueDelay = time.Duration(m.GetQueueDelay())
	if m.GetResponse() == nil && r.failure == nil {
		r.failure = &ballastv1.StreamFailure{} // a result kind of a later version: outcome unknown
	}
	body, err := proto.Marshal(&ballastv1.SubmitResponse{Results: m.GetResponse().GetResults()})
	r.results = wireResults{body, len(m.GetResponse().GetResults())}
	return r, err
}

// panickedResponse fails only the request that a message answers. Members write its tag first.
func panickedResponse(data []byte, bug error) response {
	r := response{bug: bug, failure: &ballastv1.StreamFailure{
		Code: int32(codes.Internal), Message: panics.CallerMessage, Failure: &ballastv1.Failure{Reason: ballastv1.Reason_REASON_PANIC},
	}}
	if m := moneywire.NewReader(data); m.More() && m.Tag() == moneywire.AnswerTag {
		r.tag = m.Varint()
	}
	return r
}

// readSimple reads a message in the form that members write: the tag, then a response that ends
// with log time.
func (r *response) readSimple(data []byte) bool {
	m := moneywire.NewReader(data)
	var body []byte
	answered := false
	for m.More() {
		switch m.Tag() {
		case moneywire.AnswerTag:
			r.tag = m.Varint()
		case moneywire.AnswerQueueDelay:
			r.queueDelay = time.Duration(m.Varint())
		case moneywire.AnswerResponse:
			body, answered = m.Bytes(), true
		default:
			return false
		}
	}
	if m.Failed() || !answered {
		return false
	}
	b := moneywire.NewReader(body)
	for b.More() {
		switch b.Tag() {
		case moneywire.ResponseResults:
			b.Bytes()
			b.Repeated(moneywire.ResponseResults)
			r.results.count++
			r.results.data = body[:len(body)-b.Len()]
		case moneywire.ResponseLogTime:
			r.logTime = int64(b.Varint())
			return !b.Failed() && !b.More()
		default:
			return false
		}
	}
	return !b.Failed()
}

// take splits off the first n results. There must be that many.
func (w *wireResults) take(n int) wireResults {
	r := moneywire.NewReader(w.data)
	for range n {
		r.Tag()
		r.Bytes()
		r.Repeated(moneywire.ResponseResults)
	}
	head := wireResults{w.data[:len(w.data)-r.Len()], n}
	w.data, w.count = w.data[len(head.data):], w.count-n
	return head
}

// read decodes the results.
func (w wireResults) read() ([]*ballastv1.Result, error) {
	slab, results := make([]ballastv1.Result, w.count), make([]*ballastv1.Result, w.count)
	r := moneywire.NewReader(w.data)
	for i := range results {
		r.Tag()
		message := r.Bytes()
		r.Repeated(moneywire.ResponseResults)
		results[i] = &slab[i]
		if readResult(message, results[i]) {
			continue
		}
		if err := proto.Unmarshal(message, results[i]); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// readResult reads a result that has only fields known to this version.
func readResult(b []byte, p *ballastv1.Result) bool {
	r := moneywire.NewReader(b)
	for r.More() {
		switch r.Tag() {
		case moneywire.ResultCode:
			code := r.Uint32()
			if code > math.MaxInt32 {
				return false
			}
			p.Code = ballastv1.ResultCode(code)
		case moneywire.ResultReplayed:
			p.Replayed = r.Varint() != 0
		case moneywire.ResultAttempt:
			p.Attempt = r.Uint32()
		case moneywire.ResultSequence:
			p.Sequence = r.Varint()
		case moneywire.ResultDebitPosted:
			p.DebitPosted = int64(r.Varint())
		case moneywire.ResultCreditPosted:
			p.CreditPosted = int64(r.Varint())
		case moneywire.ResultAvailable:
			p.Available = int64(r.Varint())
		case moneywire.ResultAsked:
			p.Asked = int64(r.Varint())
		case moneywire.ResultAccount:
			account := r.Bytes()
			if !utf8.Valid(account) {
				return false
			}
			p.Account = string(account)
		case moneywire.ResultFailedMember:
			p.FailedMember = r.Uint32()
		case moneywire.ResultAmount:
			p.Amount = int64(r.Varint())
		case moneywire.ResultVersion:
			p.Version = r.Varint()
		case moneywire.ResultAnsweredAt:
			p.AnsweredAt = int64(r.Varint())
		case moneywire.ResultRestricted:
			p.Restricted = new(int64(r.Varint()))
		default:
			return false
		}
	}
	return !r.Failed()
}
