package cells

import (
	"regexp"
	"slices"
	"strings"
)

// This file has the words with which billing systems describe a subscription.

var (
	// Without its eventNameWords, a column about a cancellation has one of these names. A yes in
	// one of lastPeriodNames says that the plan ends with its period.
	cancellationNames = SetOf("cancel, cancels, cancelled, canceled, cancellation, storniert, gekündigt")
	lastPeriodNames   = SetOf("cancel period end, cancels period end, cancelled period end, canceled period end, cancel end of period")
	endNames          = SetOf("ended, ends, end, terminated, subscription end, subscription ends, subscription ended, paused")
	renewalNames      = SetOf("auto renew, autorenew, auto renewal, auto renewing, will renew, renew, renews")
	trialEndNames     = SetOf("trial end, trial ends, trial until")
	trialFlagNames    = SetOf("trial, trialing, trialling, in trial")
	trialStatuses     = SetOf("trial, trialing, trialling, in trial, on trial")

	periodWords      = SetOf("period, term")
	startWords       = SetOf("start, starts, started, begin, begins, from")
	periodStartWords = SetOf("current, billing, subscription, cycle")

	// A status with one of otherSubjects in its name is not that of a plan.
	otherSubjects = SetOf("tax, vat, email, marketing, newsletter, kyc, verification, marital, shipping, delivery")
	// notCancelled has what programs write for a plan without a cancellation, besides a no.
	notCancelled = SetOf("none, null, nan, nat, na, n/a, -, off")
	switchedOff  = SetOf("off, disabled")

	planWord = regexp.MustCompile(`cancell?ed|cancellation|cancels?|renewal|renewing|renews?|auto|will|ended|ends?|current|period|` +
		`starts?|trial|paused|subscription|status|billing|interval|count|date|at|is|in|of|on`)
	regionCode = regexp.MustCompile(`^[A-Z]{2}$`)
)

// PlanWords is Words for a column of a file of plans. It also splits a name such as
// cancelatperiodend, which is what a database makes of cancelAtPeriodEnd.
func PlanWords(name string) (words []string) {
	for _, word := range Words(name) {
		if parts := planWord.FindAllString(word, -1); strings.Join(parts, "") == word {
			words = append(words, parts...)
		} else {
			words = append(words, word)
		}
	}
	return words
}

// SaysLastPeriod reports whether a column with this name has a yes for a plan that ends with its
// period.
func SaysLastPeriod(name string) bool { return lastPeriodNames.Has(eventIn(PlanWords(name))) }

// HasCancellationDates reports whether a column with this name has the dates of cancellations.
func HasCancellationDates(name string) bool { return cancellationNames.Has(eventIn(PlanWords(name))) }

// HasTrialEnds reports whether a column with this name has the ends of trials.
func HasTrialEnds(name string) bool { return trialEndNames.Has(eventIn(PlanWords(name))) }

// SaysTrial reports whether a column with this name has a yes for a plan that is in its trial.
// Without "is", trial_period may be a length.
func SaysTrial(name string) bool {
	words := PlanWords(name)
	return trialFlagNames.Has(eventIn(words)) || slices.Equal(words, []string{"is", "trial", "period"})
}

// HasOtherStatuses reports whether a column with this name has statuses that say nothing about a
// plan, as tax_status does.
func HasOtherStatuses(name string) bool {
	words := PlanWords(name)
	return slices.Contains(words, "status") && slices.ContainsFunc(words, otherSubjects.Has)
}

// HasPlanStatuses reports whether a column with this name may have the statuses of plans.
func HasPlanStatuses(name string) bool {
	words := PlanWords(name)
	return slices.Contains(words, "status") && !HasOtherStatuses(name) ||
		slices.Equal(words, []string{"state"}) || slices.Equal(words, []string{"subscription", "state"})
}

// HasPeriodStarts reports whether a column with this name has the start of each plan's present
// period, as "Current Period Start (UTC)" does.
func HasPeriodStarts(name string) bool {
	words := strings.Fields(eventIn(PlanWords(name)))
	isOfPeriod := slices.ContainsFunc(words, periodWords.Has) || slices.Contains(words, "current")
	isOther := func(word string) bool {
		return !periodWords.Has(word) && !startWords.Has(word) && !periodStartWords.Has(word)
	}
	return isOfPeriod && slices.ContainsFunc(words, startWords.Has) && !slices.ContainsFunc(words, isOther)
}

// IsTrial reports whether a status says that a plan is in its trial.
func IsTrial(status string) bool { return trialStatuses.Has(strings.Join(Words(status), " ")) }

// IsActive reports whether a status says that a plan runs, and is past its trial.
func IsActive(status string) bool { return strings.EqualFold(status, "active") }

// IsYes reports whether a cell says yes. Columns of floats write 1.0.
func IsYes(cell string) bool { return yes.Has(Whole(strings.ToLower(cell))) }

func isNo(cell string) bool { return no.Has(Whole(strings.ToLower(cell))) }

// CancellationColumn returns how to understand a column that says whether a plan renews; nil if
// the column has another name. A plan that does not renew is Unknown.
func CancellationColumn(name string) func(cell string) Meaning {
	var isCancelled func(cell string) bool
	switch words := PlanWords(name); {
	case renewalNames.Has(eventIn(words)):
		isCancelled = func(cell string) bool { return isNo(cell) || switchedOff.Has(strings.ToLower(cell)) }
	case SaysLastPeriod(name): // programs have many ways to write a yes
		isCancelled = func(cell string) bool {
			return cell != "" && !Null(cell) && !isNo(cell) && !notCancelled.Has(strings.ToLower(cell))
		}
	case slices.Contains(words, "can"), slices.Contains(words, "status"):
		return nil
	case slices.ContainsFunc(words, cancellationNames.Has), endNames.Has(eventIn(words)):
		isCancelled = func(cell string) bool { return IsDate(cell) || IsYes(cell) }
	default:
		return nil
	}
	return func(cell string) Meaning {
		if isCancelled(cell) {
			return Unknown
		}
		return Paid
	}
}

// PlanStatusColumn returns how to understand a column that has the statuses of plans. A column
// "State" may be part of an address instead.
func PlanStatusColumn(name string) func(cell string) Meaning {
	mayBeRegion := slices.Equal(Words(name), []string{"state"})
	return func(cell string) Meaning {
		if IsTrial(cell) || mayBeRegion && regionCode.MatchString(cell) {
			return Paid
		}
		return statusMeaning(cell)
	}
}
