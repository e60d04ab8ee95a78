// Package money serves the public API for balances: MoneyService (submit, read, watch),
// BooksService (export), and the services that later releases added for previews, reads and
// reports. Each release's new calls have a service of their own, so that callers' fakes compile.
//
// On streams, requests are decoded and answers encoded by hand (wire_*.go), without allocations for
// each operation. This fast path handles only credits, debits and transfers that are valid. For
// everything else, including every refusal, the generated code and request.go read the whole
// request again.
//
// A stream may have 1,024 requests and 65,536 operations unanswered. Above that, the server stops
// reading it, and flow control slows the caller down.
package money
