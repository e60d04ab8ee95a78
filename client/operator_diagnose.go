package client

import (
	"context"
	"errors"
	"fmt"
	"io"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Examine makes the member at endpoint, a client or operator address, check itself and its
// connections to the others. This takes a few seconds at most.
func (o *Operator) Examine(ctx context.Context, endpoint string) (*ballastv1.ExamineResponse, error) {
	var answer *ballastv1.ExamineResponse
	err := o.at(ctx, endpoint, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.Examine(ctx, &ballastv1.ExamineRequest{})
		return err
	})
	return answer, err
}

// RedisScripts returns the scripts from Redis clients that the member at endpoint refused, because
// they are not declared.
func (o *Operator) RedisScripts(ctx context.Context, endpoint string) ([]*ballastv1.RedisScript, error) {
	var answer *ballastv1.GetRedisScriptsResponse
	err := o.at(ctx, endpoint, func(ctx context.Context, l *link) (err error) {
		answer, err = l.operator.GetRedisScripts(ctx, &ballastv1.GetRedisScriptsRequest{})
		return err
	})
	return answer.GetScripts(), err
}

// maxDebugPart bounds one part of a member's debug data. Members send less.
const maxDebugPart = 64 << 20

// DebugPart is one file of a member's debug data.
type DebugPart struct {
	// Name is the file's name.
	Name string
	Data []byte
	// Problem says why Data is missing or incomplete, or is empty.
	Problem string
}

// CollectDebug collects debug data from the member at endpoint, including a heap profile if heap is
// set. It calls part with each complete file. After an error, later files are missing.
func (o *Operator) CollectDebug(ctx context.Context, endpoint string, heap bool, part func(DebugPart) error) error {
	var own error // the error that part returned
	err := o.at(ctx, endpoint, func(ctx context.Context, l *link) error {
		ctx, cancel := context.WithCancel(ctx) // ends the stream on every return
		defer cancel()
		stream, err := l.operator.CollectDebug(ctx, &ballastv1.CollectDebugRequest{Heap: heap})
		if err != nil {
			return err
		}
		own, err = receiveParts(stream.Recv, part)
		return err
	})
	return errors.Join(own, err)
}

// receiveParts joins the pieces of each part. own is the error that part returned.
func receiveParts(receive func() (*ballastv1.CollectDebugResponse, error), part func(DebugPart) error) (own, err error) {
	var now DebugPart
	for {
		piece, err := receive()
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if now.Name != "" && (err != nil || piece.GetName() != "") {
			if own := part(now); own != nil {
				return own, nil
			}
			now = DebugPart{}
		}
		if err != nil {
			return nil, nil
		}
		if piece.GetName() != "" {
			now.Name = piece.GetName()
		}
		if len(now.Data)+len(piece.GetData()) > maxDebugPart {
			return fmt.Errorf("%s: expected at most %d bytes, found more", now.Name, maxDebugPart), nil
		}
		now.Data = append(now.Data, piece.GetData()...)
		if piece.GetError() != "" {
			now.Problem = piece.GetError()
		}
	}
}

// InspectSnapshot asks the member at endpoint, a client or operator address, to describe its newest
// snapshot. With verify, it first reads every page and the whole journal. progress, unless nil,
// gets the bytes read so far and the approximate total. ctx bounds the call: a large state takes
// minutes.
func (o *Operator) InspectSnapshot(
	ctx context.Context, endpoint string, verify bool, progress func(read, of uint64),
) (*ballastv1.SnapshotReport, error) {
	l, err := o.c.links.atMember(endpoint)
	if err != nil {
		return nil, failureHere(endpoint, err).asError()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := l.operator.InspectSnapshot(ctx, &ballastv1.InspectSnapshotRequest{Verify: verify})
	for err == nil {
		var r *ballastv1.InspectSnapshotResponse
		if r, err = stream.Recv(); err != nil {
			break
		}
		if r.GetReport() != nil {
			return r.GetReport(), nil
		}
		if progress != nil {
			progress(r.GetReadBytes(), r.GetOfBytes())
		}
	}
	return nil, failureOf(ctx, endpoint, err).asError()
}
