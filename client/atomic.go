package client

import (
	"context"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Atomic applies all operations, or none. If they are refused, the error is the *RefusedError of
// the one that was the reason. One ID is enough to retry the group: see NameGroup.
func (c *Client) Atomic(ctx context.Context, ops ...*ballastv1.Operation) ([]*ballastv1.Result, error) {
	results, err := c.Submit(ctx, NameGroup(Group(ops...)...)...)
	if err == nil {
		err = firstRefusal(ops, results)
	}
	if err != nil {
		return nil, err
	}
	return results, nil
}

// firstRefusal returns the first refusal that has a reason of its own, or else any refusal, or nil.
func firstRefusal(ops []*ballastv1.Operation, results []*ballastv1.Result) (refusal error) {
	for i, result := range results {
		switch result.GetCode() {
		case ballastv1.ResultCode_RESULT_CODE_APPLIED:
		case ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:
			refusal = AsRefusal(ops[i], result)
		default:
			return AsRefusal(ops[i], result)
		}
	}
	return refusal
}
