// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The request of <code>setAllowance</code>. */
public final class SetAllowanceParams extends Params {
  private SetAllowanceParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Boolean getOff() { return get("off"); }
  public BigDecimal getAmount() { return get("amount"); }
  public String getEvery() { return get("every"); }
  public String getFrom() { return get("from"); }
  public String getTimezone() { return get("timezone"); }
  public BigDecimal getRollover() { return get("rollover"); }
  public Long getTimes() { return get("times"); }
  public Long getPriority() { return get("priority"); }
  public Boolean getFree() { return get("free"); }
  public Boolean getNow() { return get("now"); }
  public BigDecimal getPrice() { return get("price"); }
  public String getCurrency() { return get("currency"); }
  public String getName() { return get("name"); }
  public List<String> getOnly() { return get("only"); }
  public Boolean getAllCodes() { return get("all_codes"); }
  public List<Long> getAlerts() { return get("alerts"); }
  public Boolean getProrate() { return get("prorate"); }
  public Boolean getMerge() { return get("merge"); }
  public List<String> getRemove() { return get("remove"); }
  public Boolean getKeepOff() { return get("keep_off"); }
  public Boolean getReplace() { return get("replace"); }
  public Boolean getOpeningBalance() { return get("opening_balance"); }
  public BigDecimal getLeft() { return get("left"); }
  public Instant getPeriodEndsAt() { return get("period_ends_at"); }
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

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** Ends the allowance when the present period has run out, or at once with <code>prorate</code>. No other field
     * except <code>account</code> and <code>name</code> may be set, unless you send back all that a read has
     * returned. */
    public Builder setOff(boolean value) { return set("off", value); }

    /** An amount for each period, more than 0. A decimal of the ledger, such as "5.00". */
    public Builder setAmount(BigDecimal value) { return set("amount", value); }

    /** "day", "week", "month", "year", or a fixed length from "1h" to "400d". Also "2months" to "12months". */
    public Builder setEvery(String value) { return set("every", value); }

    /** When the first period begins, by the clocks of the time zone: "2027-01-31" or "2027-01-31T06:00". Months that
     * begin on the 31st begin on the last day of a shorter month. Empty: at the start of today, or for a fixed
     * length now; but an account that has such periods already keeps them. */
    public Builder setFrom(String value) { return set("from", value); }

    /** The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the
     * account's running allowance, or else UTC. Reads show UTC as empty. Another zone is another schedule, whose
     * present period is granted at once. */
    public Builder setTimezone(String value) { return set("timezone", value); }

    /** An amount: what is unused at the end of a period is carried into the next, up to this much in all. It is spent
     * before the new allowance. A decimal of the ledger, such as "5.00". */
    public Builder setRollover(BigDecimal value) { return set("rollover", value); }

    /** The number of periods, counted from the first. 0: no limit. */
    public Builder setTimes(long value) { return set("times", value); }

    /** 0 to 100. Grants with a lower number are spent first. Absent: 50. */
    public Builder setPriority(long value) { return set("priority", value); }

    /** The customer does not pay for it. */
    public Builder setFree(boolean value) { return set("free", value); }

    /** If the present period has had less than <code>amount</code>, grant the difference at once. */
    public Builder setNow(boolean value) { return set("now", value); }

    /** What the customer pays for each period. A grant that is made <code>now</code> costs what the period lacks of
     * it. 0 removes the price, so that the credit counts at face value. For periods that cost nothing, set
     * <code>free</code>. Absent: the allowance keeps its price. A decimal of the ledger, such as "5.00". */
    public Builder setPrice(BigDecimal value) { return set("price", value); }

    /** The currency of <code>price</code>, as a code of ISO 4217 such as "USD". The price then has that currency's
     * decimals. Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the
     * allowance has another currency. */
    public Builder setCurrency(String value) { return set("currency", value); }

    /** Which of the account's allowances: up to 32 of a-z, 0-9, '-', '_', '.'. Absent or empty: the one without a
     * name. */
    public Builder setName(String value) { return set("name", value); }

    /** Up to 8 codes, each a name or a decimal number: its grants pay only for charges with one of them. Empty: the
     * allowance keeps its codes. */
    public Builder setOnly(List<String> value) { return set("only", value); }

    /** Removes the codes of <code>only</code>, so that its next grants pay for all charges. */
    public Builder setAllCodes(boolean value) { return set("all_codes", value); }

    /** Up to 4 shares in percent, 1 to 100: write an entry when this much of a period's credit is spent. A single 0
     * removes them. Empty: the allowance keeps its alerts. */
    public Builder setAlerts(List<Long> value) { return set("alerts", value); }

    /** Put <code>amount</code> and <code>price</code> in force for the rest of the present period, and book the
     * difference at once. With other periods, the old plan ends so. The answer's <code>effect</code> has the
     * money to charge or refund. Not together with <code>now</code>. */
    public Builder setProrate(boolean value) { return set("prorate", value); }

    /** Keep the terms that you leave out. If the allowance is switched off or has ended, a merge is refused as
     * ALLOWANCE_OFF. */
    public Builder setMerge(boolean value) { return set("merge", value); }

    /** With <code>merge</code>: the terms to remove, out of "rollover", "times", "priority" and "free". */
    public Builder setRemove(List<String> value) { return set("remove", value); }

    /** If the allowance is switched off or has ended, refuse the operation as ALLOWANCE_OFF instead of starting the
     * allowance again. */
    public Builder setKeepOff(boolean value) { return set("keep_off", value); }

    /** Remove the terms that you leave out, except those that stay if they are absent, such as <code>price</code>.
     * Not together with <code>merge</code>. This field is not content. */
    public Builder setReplace(boolean value) { return set("replace", value); }

    /** The plan is running in another system, where its present period was sold. That period is no new sale, and the
     * account gets only <code>left</code>. It needs <code>from</code>, <code>left</code> and
     * <code>period_ends_at</code>. If the account has or had this allowance, it is refused as ALLOWANCE_EXISTS. */
    public Builder setOpeningBalance(boolean value) { return set("opening_balance", value); }

    /** With <code>opening_balance</code>: what is left of the present period: 0 to <code>amount</code>. A decimal of
     * the ledger, such as "5.00". */
    public Builder setLeft(BigDecimal value) { return set("left", value); }

    /** With <code>opening_balance</code>: when the period that <code>left</code> belongs to ends,. If that has
     * passed, the operation is refused as GRANT_ENDED. If the schedule's present period has another end, it is
     * refused as CONFLICTING_TERMS. */
    public Builder setPeriodEndsAt(Instant value) { return set("period_ends_at", value); }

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

    public SetAllowanceParams build() { return new SetAllowanceParams(fields()); }
  }
}
