# Generated from docs/openapi.json by `make sdk-types`. Do not edit.
"""One error for each refusal."""

from __future__ import annotations

from ._errors import RefusedError


__all__ = [
    "AccountClosedError",
    "AccountExistsError",
    "AccountFrozenError",
    "AllowanceExistsError",
    "AllowanceOffError",
    "AlreadyReversedError",
    "BalanceOverflowError",
    "BoundExceededError",
    "CeilingExceededError",
    "ConflictError",
    "ConflictingTermsError",
    "CurrencyMismatchError",
    "DailyLimitExceededError",
    "DropsTermsError",
    "EntryExpiredError",
    "ExceedsDebtError",
    "ExceedsEntryError",
    "ExceedsGrantError",
    "ExceedsHoldError",
    "ExceedsPaymentError",
    "FinalDeclineError",
    "ForfeitsCreditError",
    "GrantEndedError",
    "GrantExistsError",
    "GroupRefusedError",
    "HasChildrenError",
    "HasParentError",
    "HoldCapturedError",
    "HoldExistsError",
    "HoldExpiredError",
    "HoldInPartsError",
    "HoldMismatchError",
    "HoldReservedError",
    "HoldVoidedError",
    "IncompleteTermsError",
    "InsufficientFundsError",
    "LabelMismatchError",
    "LedgerExistsError",
    "LedgerMismatchError",
    "LimitReachedError",
    "NotAPaymentError",
    "NotEmptyError",
    "NotReversibleError",
    "PartOfGroupError",
    "PriceNeededError",
    "RefundTooLateError",
    "RestrictedCreditError",
    "SameAccountError",
    "SpendsGrantsError",
    "SupersededError",
    "TooEarlyError",
    "TooManyAllowancesError",
    "TooManyCapsError",
    "TooManyGrantsError",
    "TooManyLabelsError",
    "TooManyLevelsError",
    "TooOldError",
    "TopUpEndedError",
    "TopUpLeasedError",
    "TopUpOpenError",
    "TopUpPolicyOffError",
    "TopUpTooSmallError",
    "UnknownAccountError",
    "UnknownCapError",
    "UnknownEntryError",
    "UnknownGrantError",
    "UnknownHoldError",
    "UnknownLedgerError",
    "UnknownTopUpError",
    "VelocityExceededError",
    "VersionMismatchError",
]


class ConflictError(RefusedError):
    code = "conflict"


class SupersededError(RefusedError):
    code = "superseded"


class TooOldError(RefusedError):
    code = "too_old"


class TooEarlyError(RefusedError):
    code = "too_early"


class GroupRefusedError(RefusedError):
    code = "group_refused"


class UnknownLedgerError(RefusedError):
    code = "unknown_ledger"


class UnknownAccountError(RefusedError):
    code = "unknown_account"


class LedgerExistsError(RefusedError):
    code = "ledger_exists"


class AccountExistsError(RefusedError):
    code = "account_exists"


class LedgerMismatchError(RefusedError):
    code = "ledger_mismatch"


class AccountClosedError(RefusedError):
    code = "account_closed"


class AccountFrozenError(RefusedError):
    code = "account_frozen"


class InsufficientFundsError(RefusedError):
    code = "insufficient_funds"


class CeilingExceededError(RefusedError):
    code = "ceiling_exceeded"


class BalanceOverflowError(RefusedError):
    code = "overflow"


class NotEmptyError(RefusedError):
    code = "not_empty"


class LimitReachedError(RefusedError):
    code = "limit_reached"


class UnknownHoldError(RefusedError):
    code = "unknown_hold"


class HoldExistsError(RefusedError):
    code = "hold_exists"


class HoldCapturedError(RefusedError):
    code = "hold_captured"


class HoldVoidedError(RefusedError):
    code = "hold_voided"


class HoldExpiredError(RefusedError):
    code = "hold_expired"


class ExceedsHoldError(RefusedError):
    code = "exceeds_hold"


class SameAccountError(RefusedError):
    code = "same_account"


class VersionMismatchError(RefusedError):
    code = "version_mismatch"


class VelocityExceededError(RefusedError):
    code = "velocity_exceeded"


class UnknownEntryError(RefusedError):
    code = "unknown_entry"


class NotReversibleError(RefusedError):
    code = "not_reversible"


class AlreadyReversedError(RefusedError):
    code = "already_reversed"


class ExceedsEntryError(RefusedError):
    code = "exceeds_entry"


class UnknownTopUpError(RefusedError):
    code = "unknown_top_up"


class TopUpEndedError(RefusedError):
    code = "top_up_ended"


class TopUpLeasedError(RefusedError):
    code = "top_up_leased"


class TopUpOpenError(RefusedError):
    code = "top_up_open"


class EntryExpiredError(RefusedError):
    code = "entry_expired"


class BoundExceededError(RefusedError):
    code = "bound_exceeded"


class UnknownGrantError(RefusedError):
    code = "unknown_grant"


class GrantExistsError(RefusedError):
    code = "grant_exists"


class GrantEndedError(RefusedError):
    code = "grant_ended"


class TooManyGrantsError(RefusedError):
    code = "too_many_grants"


class SpendsGrantsError(RefusedError):
    code = "spends_grants"


class HasParentError(RefusedError):
    code = "has_parent"


class HasChildrenError(RefusedError):
    code = "has_children"


class TooManyLevelsError(RefusedError):
    code = "too_many_levels"


class ExceedsGrantError(RefusedError):
    code = "exceeds_grant"


class NotAPaymentError(RefusedError):
    code = "not_a_payment"


class ExceedsPaymentError(RefusedError):
    code = "exceeds_payment"


class CurrencyMismatchError(RefusedError):
    code = "currency_mismatch"


class PriceNeededError(RefusedError):
    code = "price_needed"


class RestrictedCreditError(RefusedError):
    code = "restricted_credit"


class TooManyAllowancesError(RefusedError):
    code = "too_many_allowances"


class UnknownCapError(RefusedError):
    code = "unknown_cap"


class TooManyCapsError(RefusedError):
    code = "too_many_caps"


class DailyLimitExceededError(RefusedError):
    code = "daily_limit_exceeded"


class HoldReservedError(RefusedError):
    code = "hold_reserved"


class AllowanceOffError(RefusedError):
    code = "allowance_off"


class IncompleteTermsError(RefusedError):
    code = "incomplete_terms"


class ConflictingTermsError(RefusedError):
    code = "conflicting_terms"


class LabelMismatchError(RefusedError):
    code = "label_mismatch"


class TooManyLabelsError(RefusedError):
    code = "too_many_labels"


class HoldMismatchError(RefusedError):
    code = "hold_mismatch"


class HoldInPartsError(RefusedError):
    code = "hold_in_parts"


class RefundTooLateError(RefusedError):
    code = "refund_too_late"


class DropsTermsError(RefusedError):
    code = "drops_terms"


class TopUpPolicyOffError(RefusedError):
    code = "top_up_policy_off"


class ForfeitsCreditError(RefusedError):
    code = "forfeits_credit"


class PartOfGroupError(RefusedError):
    code = "part_of_group"


class TopUpTooSmallError(RefusedError):
    code = "top_up_too_small"


class AllowanceExistsError(RefusedError):
    code = "allowance_exists"


class FinalDeclineError(RefusedError):
    code = "final_decline"


class ExceedsDebtError(RefusedError):
    code = "exceeds_debt"
