// Package webhook sends requests that are signed as Standard Webhooks specifies: the entries of the
// feed as events (Run), and the calls of the top-up worker (Processor).
//
// The saved position never passes an event that is neither delivered nor listed as failed. So a
// crash at any moment repeats events, and loses none.
package webhook
