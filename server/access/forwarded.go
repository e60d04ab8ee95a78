package access

import (
	"context"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// callerHeader has the role and the name from a caller's certificate, such as "writer shop", when a
// member passes its call on to the leader. Only a member may send it.
const callerHeader = "ballast-caller"

// forwardedHeader marks a call with a token that a member passes on, as opposed to a door's call.
const forwardedHeader = "ballast-forwarded"

// isForwarded reports whether a relayed call was passed on from a member's gRPC port.
func isForwarded(ctx context.Context) bool {
	header, _ := metadata.FromIncomingContext(ctx)
	return len(header.Get(forwardedHeader)) > 0 || len(header.Get(callerHeader)) > 0
}

// MayForward reports whether a member may make a call in a caller's name. It may not change or copy
// the cluster itself that way, so an operator must reach the members for that.
func (t Table) MayForward(method string) bool {
	rule, found := t[method]
	if strings.HasPrefix(method, "/"+ballastv1.OperatorService_ServiceDesc.ServiceName+"/") {
		// A backup begins with a snapshot, which neither changes nor reveals anything.
		return rule.Least == tlsauth.Reader || method == ballastv1.OperatorService_TakeSnapshot_FullMethodName
	}
	if method == ballastv1.TokenRenewalService_RenewToken_FullMethodName { // it may be an operator's
		return false
	}
	return found && !rule.Copies && strings.HasPrefix(method, "/ballast.v1.")
}

// MakesOperator reports whether a request creates an operator's token. A member may not send it in
// a caller's name, because that token could do all that MayForward excludes.
func MakesOperator(request any) bool {
	token, _ := request.(*ballastv1.CreateTokenRequest)
	return token.GetRole() == tlsauth.Operator.String()
}

// checkForwarded refuses a request that a member may not send in a caller's name.
func checkForwarded(ctx context.Context, request any) error {
	if MakesOperator(request) && len(metadata.ValueFromIncomingContext(ctx, callerHeader)) > 0 {
		return refusal(codes.PermissionDenied, "a member cannot forward a request to create an operator's token: send the request to the "+
			"leader directly")
	}
	return nil
}

// OnBehalf returns the headers with which a member passes a call on. A token goes along as it is,
// so that the leader checks it itself.
func OnBehalf(ctx context.Context) metadata.MD {
	header, _ := metadata.FromIncomingContext(ctx)
	if secret := secretOf(header); secret != "" {
		return metadata.Pairs("authorization", "Bearer "+secret, forwardedHeader, "true")
	}
	if caller, err := tlsauth.FromContext(ctx); err == nil {
		return metadata.Pairs(callerHeader, caller.String())
	}
	return metadata.MD{}
}

// realCaller returns the caller that the sender of a call has named in callerHeader.
func (t Table) realCaller(method string, sender tlsauth.Identity, named string) (tlsauth.Identity, error) {
	if sender.Role != tlsauth.Member || !t.MayForward(method) {
		return sender, refusal(codes.PermissionDenied, "the header "+callerHeader+" is only for calls that a member passes on: remove it")
	}
	roleName, name, _ := strings.Cut(named, " ")
	role, err := tlsauth.ParseRole(roleName)
	if err == nil {
		err = tlsauth.CheckName(name)
	}
	if err != nil {
		return sender, refusal(codes.Unauthenticated, callerHeader+": "+err.Error())
	}
	return tlsauth.Identity{Cluster: sender.Cluster, Role: role, Name: name}, nil
}
