package cells

import (
	"slices"
	"strings"
)

// This file has the words with which billing systems describe a subscription.

var (
	// Without its eventNameWords, a column about a cancellation has one of these names. A yes in
	// one of lastPeriodNames says that the plan ends with its period.
	cancellationNames = SetOf("cancel, cancels, cancelled, canceled, cancellation, storniert, gekündigt")
	lastPeriodNames   = SetOf("cancel period end, cancels period end, cancelled period end, canceled period end, cancel end of period")
	endNames          = SetOf("ended, ends, end, terminated, subscription end, subscription ends, subscription ended")
	renewalNames      = SetOf("auto renew, autorenew, auto renewal, auto renewing, will renew, renew, renews")
	trialEndNames     = SetOf("trial end, trial ends, trial until")
	trialStatuses     = SetOf("trial, trialing, trialling, in trial, on trial")

	periodWords      = SetOf("period, term")
	startWords       = SetOf("start, starts, started, begin, begins, from")
	periodStartWords = SetOf("current, billing, subscription, cycle")
)

// SaysLastPeriod reports whether a column with this name has a yes for a plan that ends with its
// period.
func SaysLastPeriod(name string) bool { return lastPeriodNames.Has(eventIn(Words(name))) }

// HasCancellationDates reports whether a column with this name has the dates of cancellations.
func HasCancellationDates(name string) bool { return cancellationNames.Has(eventIn(Words(name))) }

// HasTrialEnds reports whether a column with this name has the ends of trials.
func HasTrialEnds(name string) bool { return trialEndNames.Has(eventIn(Words(name))) }

// HasPlanStatuses reports whether a column with this name may have the statuses of plans.
func HasPlanStatuses(name string) bool {
	words := Words(name)
	return slices.Contains(words, "status") || slices.Equal(words, []string{"state"}) || slices.Equal(words, []string{"subscription", "state"})
}

// HasPeriodStarts reports whether a column with this name has the start of each plan's present
// period, as "Current Period Start (UTC)" does.
func HasPeriodStarts(name string) bool {
	words := strings.Fields(eventIn(Words(name)))
	isOfPeriod := slices.ContainsFunc(words, periodWords.Has) || slices.Contains(words, "current")
	isOther := func(word string) bool {
		return !periodWords.Has(word) && !startWords.Has(word) && !periodStartWords.Has(word)
	}
	return isOfPeriod && slices.ContainsFunc(words, startWords.Has) && !slices.ContainsFunc(words, isOther)
}

// IsTrial reports whether a status says that a plan is in its trial.
func IsTrial(status string) bool { return trialStatuses.Has(strings.Join(Words(status), " ")) }

// IsYes reports whether a cell says yes. Columns of floats write 1.0.
func IsYes(cell string) bool { return yes.Has(Whole(strings.ToLower(cell))) }

// CancellationColumn returns how to understand a column that says whether a plan renews; nil if
// the column has another name. A plan that does not renew is Unknown.
func CancellationColumn(name string) func(cell string) Meaning {
	var isCancelled func(cell string) bool
	switch words := Words(name); {
	case renewalNames.Has(eventIn(words)):
		isCancelled = func(cell string) bool { return no.Has(Whole(strings.ToLower(cell))) }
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

// PlanStatus returns the meaning of a plan's status.
func PlanStatus(cell string) Meaning {
	if IsTrial(cell) {
		return Paid
	}
	return statusMeaning(cell)
}
