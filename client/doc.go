// Package client talks to a Ballast cluster. Most programs need these ten calls. The examples leave
// out the checks of err, and their amounts are cents.
//
// [New] connects. One client is enough for a process. It finds the leader, and retries until the
// context's deadline, or for 5 s. For a cluster without TLS, leave out [WithToken].
//
//	money, err := client.New([]string{os.Getenv("BALLAST_ENDPOINTS")},
//		client.WithToken(os.Getenv("BALLAST_CA"), client.Token(os.Getenv("BALLAST_TOKEN"))))
//	defer money.Close()
//
// [Client.CreateAccount] opens an account in a ledger.
//
//	_, err := money.CreateAccount(ctx, "alice", "usd", client.Limits{})
//
// [Client.Credit] adds money. With your own [ID], a call takes effect once, however often you
// repeat it.
//
//	_, err := money.Credit(ctx, "alice", 10_00, client.ID("payment-1"))
//
// [Client.Debit] takes money, or fails with ErrInsufficientFunds.
//
//	_, err := money.Debit(ctx, "alice", 2_50, client.ID("order-1"))
//
// [Client.OpenHold] sets money aside while work runs. Then you charge what it has cost. A refusal
// is not an error there, so check the [Charge]. In an outage the charge waits in the directory
// BALLAST_CHARGES_DIR. Without that directory, the error is a [PendingChargeError].
//
//	hold, err := money.OpenHold(ctx, "alice", 1_00, client.ID("sms-1"))
//	defer hold.Close()
//	charge, err := hold.Charge(ctx, sendSMS())
//	switch {
//	case charge.Pending:
//		log.Print("no answer yet, so the client keeps sending the charge: ", charge.Err)
//	case charge.Uncharged > 0:
//		log.Printf("%d cents were not charged: %v", charge.Uncharged, charge.Err)
//	}
//
// [Client.OpenMeter] charges for a call or a stream as it goes, until the money runs out.
//
//	meter, err := money.OpenMeter(ctx, "alice", 60, client.WithReference("call-1"))
//	defer meter.Close()
//	for connected() && meter.Add(ctx, 2) == nil {
//		talkForASecond()
//	}
//
// [Client.Refund] returns a charge, which it finds by your id.
//
//	_, err := money.Refund(ctx, "sms-1", client.ID("refund-1"))
//
// [Client.Atomic] applies several operations, or none.
//
//	_, err := money.Atomic(ctx,
//		client.NewDebit("alice", 2_00), client.NewTransfer("alice", "fees", 10))
//
// [Client.Account] reads a balance.
//
//	account, err := money.Account(ctx, "alice")
//	fmt.Println(amount.Format(account.GetAvailable(), 2))
//
// [Client.Statement] lists an account's entries, newest first.
//
//	for entry, err := range money.Statement(ctx, "alice", 0) {
//		fmt.Println(entry.GetKind(), entry.GetAmount())
//	}
//
// examples/telephony is a whole service. Package ballasttest starts a cluster for your tests.
// CreateGrant, SetAllowance, CreateChildAccount and SetCaps are for credit that expires, monthly
// plans, and keys with budgets. examples/plans is a service that uses them.
//
// # Errors
//
// A change ends in one of four ways:
//
//   - Done: no error.
//   - Refused: ErrRefused, and an error that says why, such as ErrInsufficientFunds. The operation
//     did nothing. To try it again with the same id, add WithRetryRefused. Submit returns refusals
//     as results instead. For a cost of delivered work, a refusal is about the uncharged part only.
//   - Not done: ErrNotDone, often with ErrUnavailable. This call did nothing. Try again.
//   - Unknown: ErrUnknownOutcome. The operation may have taken effect. Try again with the same id:
//     it takes effect at most once. With a new id it could take effect twice.
//
// # Ids
//
// Every operation has an id, its idempotency key: a number of your own, such as "invoice-17", or
// one that NewID makes. If you retry an operation, give the same id to every try with ID. It
// takes effect at most once.
//
// # Reads
//
// A read shows every change that was acknowledged before it started. With Stale, any member
// answers at once. That works without a leader too, unless the client has a token, because members
// cannot check tokens then.
//
// # Amounts
//
// Amounts are int64 minor units of the account's ledger, such as cents. Package amount converts
// them from and to decimal text.
package client
