// Package topup charges customers exactly once for each top-up, whatever fails.
//
//	       LeaseTopUps            Charge(id)              SettleTopUp
//	store ─────────────▶ worker ─────────────▶ processor
//	  ▲                    │ ◀── succeeded, declined, unknown
//	  └────────────────────┘
//
// When an account's available balance falls too low, its policy (client.SetTopUpPolicy) creates a
// top-up in the same step. The top-up becomes visible only after a majority has committed it. A
// Worker leases the top-ups that are due, asks a Processor to charge with the top-up's id as the
// idempotency key, and settles them. These rules make that safe:
//
//   - The store leases a top-up to one worker at a time. A lease needs a majority, so without a
//     majority no customer is charged.
//   - The processor charges once for each key, as long as it remembers the key. If the lease says
//     that the key may have expired, the worker only looks up the outcome and never charges.
//   - The same holds while the account's top-ups are off or paused, or it is suspended or frozen.
//     Such a stop may begin during a lease, so the worker reads the top-up before each retry.
//   - If an answer from the processor or the store is lost, the outcome is unknown and the top-up
//     stays open. This worker or another one leases it again later, under the same id.
//   - A worker keeps no state. You can kill it at any point, and run any number side by side.
//
// A worker charges only while its lease lasts. It measures that time on its own clock, starting
// before it requests the lease.
package topup
