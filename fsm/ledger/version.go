package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// rule is a decision that a cluster version has changed. Its value is that version. Below it, the
// state decides as the older release did, so that old logs replay to the same bytes.
type rule uint32

// What version 3 decides differently.
const (
	// refusalsNameTheirCap: a refusal by a cap says which cap it was, and at which level.
	refusalsNameTheirCap rule = Version3
	// entriesHaveFingerprints: history can compare a retry with the whole operation.
	entriesHaveFingerprints rule = Version3
	// horizonsAreScoped: a flood of refusals, or a fast clock, harms only its own accounts.
	horizonsAreScoped rule = Version3
)

// What version 4 decides differently about top-ups, caps and conditions.
const (
	// onlyUseChargesCards: a low balance alone opens no top-up, and taking one back pauses the
	// policy.
	onlyUseChargesCards rule = Version4
	// topUpsFollowTheirPolicy: new terms replace a top-up that was never leased.
	topUpsFollowTheirPolicy rule = Version4
	// topUpsFitTheirLimits: a top-up to a target is cut to the ceiling and the cap on the sum, and
	// opens as soon as it fits. A policy whose charge can never fit is refused.
	topUpsFitTheirLimits rule = Version4
	// topUpIDsAreRenewed: see topupseries.go.
	topUpIDsAreRenewed rule = Version4
	// sameTermsChangeNothing: setting a policy or a low-balance threshold again has no effect.
	sameTermsChangeNothing rule = Version4
	// capsKeepTheirWindow: a calendar cap keeps its count as long as its present window stays.
	capsKeepTheirWindow rule = Version4
	// alertsCountSpending: a cap's alert leaves holds out, and comes again after the limit was
	// raised.
	alertsCountSpending rule = Version4
	// reversalsAreNoSpending: the caps of the account that a reversal debits ignore it.
	reversalsAreNoSpending rule = Version4
	// refusalsKeepTheirCap: a refusal is remembered with its cap's terms and the time of new room.
	refusalsKeepTheirCap rule = Version4
	// capsReportRefusals: a cap's first refusal in a window is an entry.
	capsReportRefusals rule = Version4
	// versionsIncludeAncestors: the version of an account with a parent adds those of its
	// ancestors.
	versionsIncludeAncestors rule = Version4
)

// What version 4 decides differently about grants, debts and allowances.
const (
	// debtsAreTraced: free money in grants pays debt from charges at once, and a refund goes to
	// what has paid the charge. olddebt.go has the older rules.
	debtsAreTraced rule = Version4
	// pinnedMoneyExpiresOnTime: what a hold gives back to an ended grant expires when both have
	// ended, however late that is written.
	pinnedMoneyExpiresOnTime rule = Version4
	// revokedStaysRevoked: money that comes back to a revoked grant is revoked, not expired. A
	// top-up's grant is revoked to the account that it was bought from.
	revokedStaysRevoked rule = Version4
	// rolloversKeepTheirCredit: paid and free credit are carried apart, also after a change of
	// schedule, and are spent before the period's own grant.
	rolloversKeepTheirCredit rule = Version4
	// allowancesKeepTheirPeriod: an edit that keeps the schedule grants nothing, also if the
	// period's credit is spent or the zone changes.
	allowancesKeepTheirPeriod rule = Version4
	// acceptedAllowancesGrant: whatever would keep an allowance from granting is refused.
	acceptedAllowancesGrant rule = Version4
	// termsFitTheLedger: a grant, allowance or policy that could use up the ledger's credits is
	// refused.
	termsFitTheLedger rule = Version4
	// answersHaveTheLastBalance: an answer's posted balance is that after all of the operation's
	// entries, like its available balance.
	answersHaveTheLastBalance rule = Version4
	// refusalsNameTheNextAllowance: a refusal for lack of funds says when more credit comes.
	refusalsNameTheNextAllowance rule = Version4
	// entriesHaveRoomForAllowances: an entry can name the grants of several allowances.
	entriesHaveRoomForAllowances rule = Version4
	// holdsKeepTheirCode: a hold's record has the code of the operation that made it.
	holdsKeepTheirCode rule = Version4
)

// entriesShowTheirGroup: an entry says where its operation stood in an atomic group.
const entriesShowTheirGroup rule = Version4

// entriesNameTheirCaller: see caller.go.
const entriesNameTheirCaller rule = Version4

// holdsCanBeReserved: see flagReserved.
const holdsCanBeReserved rule = Version5

// What version 5 decides differently about plans and payments.
const (
	// periodsHaveBills: a change of plan books the difference to the period's totals, and does not
	// use up the limit of grants. oldprorate.go has the older rules.
	periodsHaveBills rule = Version5
	// currenciesAreNamed: an allowance refuses a price without a currency if it has another one.
	currenciesAreNamed rule = Version5
	// returnsAreMoney: a revocation returns whole coins, and no more than is left of the payment.
	returnsAreMoney rule = Version5
	// rolloversArePools: see pool.go.
	rolloversArePools rule = Version5
	// onlyUseAlerts: credit that is taken back fires no alert of an allowance.
	onlyUseAlerts rule = Version5
	// entriesTellTheirEffect: see format.Effect.
	entriesTellTheirEffect rule = Version5
)

// What version 6 decides differently about plans and payments.
const (
	refundsBringDebtBack     rule = Version6 // see payoff.go
	downgradesNeverCharge    rule = Version6 // see bill.limitExcess
	endedPlansAreBoughtAgain rule = Version6 // see planChange.fill
	answersNameAllMoney      rule = Version6 // see noteEffect
)

// What answers say from version 7 on.
const (
	answersNameLostCredit   rule = Version7 // see format.Effect.Expired and Unstarted
	answersNameRemovedTerms rule = Version7 // see terms.go
)

// What version 8 decides differently about what has ended.
const (
	historyKnowsEndedHolds rule = Version8 // see holdended.go
	forgettingGoesByTime   rule = Version8 // see forget.go
	// forgettingKeepsUp: a call may free as many more records as it has written entries.
	forgettingKeepsUp rule = Version8
	// topUpsOutliveTheirEntries: a top-up's record has all that its chargeback needs.
	topUpsOutliveTheirEntries rule = Version8
	// holdsExpireByAge: of the holds that expire at one instant, the oldest goes first. Before, the
	// lowest slot did, and other traffic decides which slots are free.
	holdsExpireByAge rule = Version8
)

// What version 9 decides differently about cards and low balances.
const (
	declinedCardsRest     rule = Version9 // see topupdecline.go
	recoveriesAreReported rule = Version9 // see noticeLow
)

// What version 10 decides differently about jobs and plans.
const (
	jobsAreChargedOnce     rule = Version10 // see job.go
	freeExcessLowersNoRate rule = Version10 // see bill.skipsFreeExcess
)

// What version 11 decides differently about cards.
const (
	incurableRefusalsAreNoUse rule = Version11 // see topuprefusal.go
	thresholdsKeepDeclines    rule = Version11 // see asksTheSameAgain
	heldBackTopUpsAreReported rule = Version11 // see topupheldback.go
)

// What version 11 decides differently about the passing of time.
const (
	workHasABudget    rule = Version11 // see work.go
	startsTakeNothing rule = Version11 // see startGrants
)

// What version 12 decides differently about cards.
const (
	stopsReachLeases             rule = Version12 // see topupstop.go
	chargebacksPauseUntilResumed rule = Version12 // see pauseTopUps
	stoppedSourcesOpenNothing    rule = Version12 // see hasStoppedSource
	suspendedSourcesPay          rule = Version12 // see flagsThatStop
	declinesBelongToTheirCard    rule = Version12 // see declineTopUp
	declinesOutlastThePolicy     rule = Version12 // see asksTheSameAgain
	answersNameObstacles         rule = Version12 // see tellObstacle
)

// What version 12 decides differently about plans, caps and waits.
const (
	downgradesBuyNoUnpaidDays rule = Version12 // see unpaiddays.go
	totalCapsReportAgain      rule = Version12 // see renewRefusals
	waitsOutlastCredit        rule = Version12 // see endsWait
	newTermsEndWaits          rule = Version12 // see setPolicy
)

// mistakesAreRefused: see guards.go.
const mistakesAreRefused rule = Version13

// What version 13 decides differently about delivered work.
const (
	chargesAreBookedInFull   rule = Version13 // see debtlimit.go
	debtsFitTheLedger        rule = Version13 // see checkDebtShare
	chargesPassFreezes       rule = Version13 // see flagsThatStop
	chargesTakeReservedHolds rule = Version13 // see holdToCharge
	debtsHoldTopUpsBack      rule = Version13 // see topupdebt.go
)

// What version 13 decides differently about cards.
const (
	policiesRememberTopUps rule = Version13 // see topuplimit.go
	limitsAreNoNewTerms    rule = Version13 // see restartTries
	declinesFollowTheCard  rule = Version13 // see rememberDecline and waitForCardTests
	pausesAreShown         rule = Version13 // see pauseTopUps
	refusalsNameTopUps     rule = Version13 // see tellOpenTopUps
)

// refusalsDecideNoTopUp: see reportRefusal.
const refusalsDecideNoTopUp rule = Version13

// What version 13 decides differently about payments that go back.
const (
	creditReturnsAtItsValue    rule = Version13 // see revaluePart
	overvalueIsWrittenDown     rule = Version13 // see writedown.go
	refundsClaimSpentRollovers rule = Version13 // see claimSpent
	rolloversBringDebtBack     rule = Version13 // see debtPaidByHeirs
	endedPlansSkipUnpaidDays   rule = Version13 // see endPlan
	wonDisputesSettlePeriods   rule = Version13 // see noteWonUse
	emptiedGrantsKeepNoMoney   rule = Version13 // see movePrices
	roundingStaysEarned        rule = Version13 // see withoutRounding
	forgivenCreditIsNotOwed    rule = Version13 // see unrefunded
)

// capturesBelongToTheirHold: see isOtherCapture.
const capturesBelongToTheirHold rule = Version14

// What version 14 decides differently about balances from another system.
const (
	trialsMoveIn           rule = Version14 // see bookTrial
	grantsAreWhollyOpening rule = Version14 // see format.Extension.WhollyOpening
)

// renewalsAreMarked: see format.Extension.Renewal.
const renewalsAreMarked rule = Version14

// holdsAreNoReference: see chargeAccount.
const holdsAreNoReference rule = Version14

// What version 14 decides differently about cards.
const (
	finalDeclinesOutlastResumes rule = Version14 // see endObstacles
	answersNameAllObstacles     rule = Version14 // see lastingObstacles
	untriedCardsAreNotDeclined  rule = Version14 // see wasNeverTried
	everyPolicyHasALimit        rule = Version14 // see limitOldPolicy
	statedCountsAreTerms        rule = Version14 // see noteStatedCount
	limitsCountAllPayments      rule = Version14 // see topuparchive.go
	topUpsFollowTheDebt         rule = Version14 // see topupdebt.go
)

// What version 14 decides differently about debts and disputes.
const (
	debtIsEarnedWhenPaid rule = Version14 // see unpaid.go
	wonUseKeepsItsRate   rule = Version14 // see disputeduse.go
)

// follows reports whether a rule is in force.
func (s *State) follows(r rule) bool { return s.meta.version >= uint32(r) }

// Version returns the cluster version whose rules the state follows.
func (s *State) Version() uint32 {
	switch {
	case s.meta.version != 0:
		return s.meta.version
	case s.HistoryLookupEnabled():
		return Version2
	}
	return Version1
}

// RaiseVersion makes the state follow the rules of a cluster version from now on. If it follows
// that version or a higher one already, only log time moves.
func (s *State) RaiseVersion(index uint64, now int64, version uint32) {
	if version >= Version2 {
		s.EnableHistoryLookup(index, now)
	}
	s.begin(index, now)
	if version >= Version3 {
		if s.meta.version == 0 {
			s.meta.legacyThrough = s.meta.sequence
		}
		traced, byTime := s.follows(debtsAreTraced), s.follows(forgettingGoesByTime)
		s.meta.version = max(s.meta.version, version)
		if !traced && s.follows(debtsAreTraced) {
			s.traceOldDebts()
		}
		if !byTime && s.follows(forgettingGoesByTime) {
			s.beginForgettingByTime()
		}
		if !s.holds.byAge && s.follows(holdsExpireByAge) {
			s.holds.rankByAge()
		}
	}
	s.flush()
}
