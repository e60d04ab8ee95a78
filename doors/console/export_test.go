package console

import "net/http"

// Routes returns the routes of a console without a company's login.
func Routes() map[string]http.HandlerFunc { return new(console).routes() }
