package access

import "google.golang.org/grpc"

// NoteUse reports that the caller has used its secret.
func (b Bearer) NoteUse() {
	if b.Used != nil {
		b.Used()
	}
}

type bearerCallKey struct{}

// answeredStream marks its call as used with each answer. An open stream alone is no use of a
// token, because a door keeps the streams of callers that have left.
type answeredStream struct {
	grpc.ServerStream
	call *bearerCall
}

func watchUse(stream grpc.ServerStream) grpc.ServerStream {
	if call, hasToken := stream.Context().Value(bearerCallKey{}).(*bearerCall); hasToken {
		return answeredStream{stream, call}
	}
	return stream
}

// SendMsg implements grpc.ServerStream.
func (s answeredStream) SendMsg(m any) error {
	s.call.used.Store(true)
	return s.ServerStream.SendMsg(m)
}
