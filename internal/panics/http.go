package panics

import "net/http"

// Handler records the panics of an HTTP handler, which net/http would only log, and lets fail
// answer the request. If the answer has a content type, it may have begun. The connection then
// breaks instead, so that no caller takes a part for the whole.
func (r *Recorder) Handler(work string, next http.Handler, fail http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		defer func() {
			recovered := recover()
			if recovered == nil {
				return
			}
			if recovered != any(http.ErrAbortHandler) {
				_ = r.Record(work, recovered) // callers do not learn the place
			}
			if recovered == any(http.ErrAbortHandler) || w.Header().Get("Content-Type") != "" {
				panic(http.ErrAbortHandler)
			}
			fail(w, request)
		}()
		next.ServeHTTP(w, request)
	})
}
