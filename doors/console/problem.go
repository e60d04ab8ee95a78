package console

import (
	"context"
	"errors"
	"net/http"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/grpctext"
)

// notice is a page with a single message: what happened, and what to do.
type notice struct {
	Title, Text string
	// Command is a command that may help, if there is one.
	Command string
	// Open is the text of a link to To, a path of the console. Forward sends the browser there.
	Open    string
	To      string
	Forward bool
	// Login adds the button for the company's login, if there is one.
	Login bool
}

// noticeError ends a request with a notice.
type noticeError struct {
	status int
	notice
}

func (e *noticeError) Error() string { return e.Title }

func (c *console) notice(w http.ResponseWriter, status int, n notice) {
	n.Login = n.Login && c.Login != nil
	write(w, status, "notice", &view{Title: n.Title, Page: "notice", Body: n})
}

// explain sends a notice that still offers to sign out.
func (v *pageRequest) explain(status int, n notice) {
	write(v.w, status, "notice", &view{session: v.session, Title: n.Title, Page: "notice", Body: n})
}

func (v *pageRequest) badAddress(problem string) {
	v.explain(http.StatusBadRequest, notice{Title: "This address is not valid", Text: "Search again above. Details: " + problem})
}

// failed shows why there is no answer.
func (v *pageRequest) failed(err error) {
	var said *client.StatusError
	var told *noticeError
	switch {
	case errors.As(err, &told):
		v.explain(told.status, told.notice)
	case errors.Is(v.causeOf(err), errNoLeader):
		v.explain(http.StatusServiceUnavailable, notice{
			Title: "No answer from the cluster", Command: "ballast status",
			Text: "Reload the page in a moment. No leader answers, so the cluster may have lost its majority.",
		})
	case whyInvalid(err) != "":
		v.badAddress(whyInvalid(err))
	case errors.As(err, &said) && said.Code == codes.Unauthenticated:
		v.signIn(v.w, v.r, sessionEnded)
	case errors.As(err, &said) && said.Code == codes.PermissionDenied:
		v.explain(http.StatusForbidden, notice{Title: "This session does not have permission", Text: grpctext.Plain(said.Message)})
	case errors.Is(err, client.ErrReadTooLong):
		v.explain(http.StatusServiceUnavailable, notice{
			Title: "Too much history to read", Text: "The time for this page ran out. Go back, and choose fewer or more recent days.",
		})
	case errors.Is(err, client.ErrPanic) && errors.As(err, &said):
		v.explain(http.StatusInternalServerError, notice{Title: "This page met a bug", Text: said.Message, Command: "ballast status"})
	case errors.As(err, &said):
		v.explain(http.StatusServiceUnavailable, notice{
			Title: "No answer from the cluster", Text: "Reload the page in a moment. " + grpctext.Plain(said.Message), Command: "ballast status",
		})
	case errors.Is(err, context.DeadlineExceeded):
		v.explain(http.StatusServiceUnavailable, notice{
			Title: "No answer in time", Text: "Reload the page in a moment.", Command: "ballast status",
		})
	default:
		v.explain(http.StatusServiceUnavailable, notice{Title: "No answer", Text: "Reload the page in a moment. " + err.Error()})
	}
}

// whyInvalid says what is wrong with a request. It is empty for any other error.
func whyInvalid(err error) string {
	var said *client.StatusError
	var wrong *client.InvalidError
	switch {
	case errors.As(err, &wrong):
		return wrong.Problem
	case errors.As(err, &said) && said.Code == codes.InvalidArgument:
		return grpctext.Plain(said.Message)
	}
	return ""
}

// denied reports whether the session may not make a call, or has ended.
func denied(err error) bool {
	var said *client.StatusError
	return errors.As(err, &said) && (said.Code == codes.PermissionDenied || said.Code == codes.Unauthenticated)
}
