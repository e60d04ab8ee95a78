// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Map;

/** The request of <code>credit</code>. */
public final class CreditParams extends Params {
  private CreditParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account, BigDecimal amount) { return new Builder().setAccount(account).setAmount(amount); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public BigDecimal getAmount() { return get("amount"); }
  public Boolean getOpeningBalance() { return get("opening_balance"); }
  public Boolean getAlreadyBooked() { return get("already_booked"); }
  public String getReference() { return get("reference"); }
  public String getCode() { return get("code"); }
  public Instant getEventTime() { return get("event_time"); }
  public Long getIfVersion() { return get("if_version"); }
  public Boolean getOptimistic() { return get("optimistic"); }
  public Map<String, String> getIfLabels() { return get("if_labels"); }
  public String getId() { return get("id"); }
  public Boolean getRetryRefused() { return get("retry_refused"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account to raise: 1 to 64 bytes of printable text, not starting with '@' (reserved for system accounts). */
    public Builder setAccount(String value) { return set("account", value); }

    /** An amount of the account's ledger, more than 0. A decimal of the ledger, such as "5.00". */
    public Builder setAmount(BigDecimal value) { return set("amount", value); }

    /** The amount is a balance from another system, or raises such a balance. It is not a sale, and it is earned when
     * it is spent. Only writers and operators may set it. */
    public Builder setOpeningBalance(boolean value) { return set("opening_balance", value); }

    /** Another system has booked this payment, and the opening balance includes it, so nothing moves. A later credit
     * with its id, account and amount is a repeat. A reversal or a chargeback treats it as a credit. Not together
     * with <code>opening_balance</code>, and not in a group. */
    public Builder setAlreadyBooked(boolean value) { return set("already_booked", value); }

    /** The caller's own reference, up to 255 bytes of UTF-8 without control characters. */
    public Builder setReference(String value) { return set("reference", value); }

    /** The caller's own classification of the entry: a number, or a name that it has in the ledger. */
    public Builder setCode(String value) { return set("code", value); }

    /** The caller's own classification of the entry: a number, or a name that it has in the ledger. */
    public Builder setCode(long value) { return set("code", Long.toString(value)); }

    /** When the business event happened. The caller defines its meaning. If absent: not given. */
    public Builder setEventTime(Instant value) { return set("event_time", value); }

    /** Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
     * transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's
     * account. A reversal checks the account that it debits, or the other one if that is a system account. Other
     * operations check the account that they name. Changes by earlier operations of the same group count. Not
     * allowed when creating a ledger or an account. */
    public Builder setIfVersion(long value) { return set("if_version", value); }

    /** The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for
     * all tries. <code>if_version</code> is then not part of the content, so a try after one that took effect
     * gets the first answer. VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation
     * of a group. */
    public Builder setOptimistic(boolean value) { return set("optimistic", value); }

    /** Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
     * LABEL_MISMATCH. The account is the one that <code>if_version</code> checks, and changes by earlier
     * operations of the same group count. This field is not content, so a retry may differ in it. A charger may
     * not set it. */
    public Builder setIfLabels(Map<String, String> value) { return set("if_labels", value); }

    /** Names the change, which takes effect once. Default: a new UUIDv7. */
    public Builder setId(String value) { return set("id", value); }

    /** If this id was refused before, make another attempt. */
    public Builder setRetryRefused(boolean value) { return set("retry_refused", value); }

    public CreditParams build() { return new CreditParams(fields()); }
  }
}
