// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The request of <code>setTopUpPolicy</code>. */
public final class SetTopUpPolicyParams extends Params {
  private SetTopUpPolicyParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Boolean getOff() { return get("off"); }
  public BigDecimal getThreshold() { return get("threshold"); }
  public BigDecimal getAmount() { return get("amount"); }
  public BigDecimal getTarget() { return get("target"); }
  public String getSourceAccount() { return get("source_account"); }
  public CountCapParams getCountCap() { return get("count_cap"); }
  public SumCapParams getSumCap() { return get("sum_cap"); }
  public Duration getBackOff() { return get("back_off"); }
  public Duration getKeyLifetime() { return get("key_lifetime"); }
  public String getPaymentReference() { return get("payment_reference"); }
  public BigDecimal getRoundTo() { return get("round_to"); }
  public Boolean getIgnoreHolds() { return get("ignore_holds"); }
  public Duration getExpiresIn() { return get("expires_in"); }
  public Boolean getResume() { return get("resume"); }
  public Boolean getMerge() { return get("merge"); }
  public List<String> getRemove() { return get("remove"); }
  public BigDecimal getPrice() { return get("price"); }
  public String getCurrency() { return get("currency"); }
  public AsReadParams getAsRead() { return get("as_read"); }
  public Boolean getReplace() { return get("replace"); }
  public Boolean getRetryCard() { return get("retry_card"); }
  public Boolean getCollectDebt() { return get("collect_debt"); }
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

    /** The account to top up. */
    public Builder setAccount(String value) { return set("account", value); }

    /** Removes the policy. No other field except <code>account</code> may be set, unless you send back all that a
     * read has returned. */
    public Builder setOff(boolean value) { return set("off", value); }

    /** An amount, more than 0: a top-up is made when less than this is available. A decimal of the ledger, such as
     * "5.00". */
    public Builder setThreshold(BigDecimal value) { return set("threshold", value); }

    /** An amount to credit each time, and to charge unless there is a <code>price</code>. Set either this or
     * <code>target</code>. A decimal of the ledger, such as "5.00". */
    public Builder setAmount(BigDecimal value) { return set("amount", value); }

    /** An amount, at least the threshold: charge enough to raise <code>available</code> to this. The amount is
     * computed when the top-up is created, and is cut to fit the ceiling and the limit of sum_cap. A decimal of
     * the ledger, such as "5.00". */
    public Builder setTarget(BigDecimal value) { return set("target", value); }

    /** The account of the same ledger that a top-up debits when it succeeds. Empty: the ledger's system account of
     * credits. As with any debit, the source's floor and caps apply. No top-up opens while the source is
     * suspended or frozen. */
    public Builder setSourceAccount(String value) { return set("source_account", value); }

    /** Limits the number of top-ups in a sliding window, including the declined ones of the present card. A new
     * policy with neither this nor <code>sum_cap</code> gets a limit of 10 in 24 hours. */
    public Builder setCountCap(CountCapParams value) { return set("count_cap", value); }

    /** Limits the sum that was charged, or may have been, in a sliding window. The limit must be at least the amount.
     * Absent: no limit. */
    public Builder setSumCap(SumCapParams value) { return set("sum_cap", value); }

    /** A duration, 1 second to 400 days: how long to wait after a decline before the next top-up. The wait doubles
     * with each decline in a row, up to 7 days. From the eighth decline on, the next top-up also needs a new
     * charge. Default: 1h0m0s. Text with a unit, such as "15m". */
    public Builder setBackOff(Duration value) { return set("back_off", value); }

    /** A duration, 1 minute to 400 days: how long the processor is sure to recognise an idempotency key after its
     * first use. After that a top-up is never charged, only looked up. Set it a few minutes below what the
     * processor promises. Default: 23h0m0s. Text with a unit, such as "15m". */
    public Builder setKeyLifetime(Duration value) { return set("key_lifetime", value); }

    /** The processor's reference for the customer's card, up to 64 bytes of UTF-8 without control characters. Never
     * use a card number: every caller with read access can see it. */
    public Builder setPaymentReference(String value) { return set("payment_reference", value); }

    /** An amount: the charge is rounded up to a multiple of this, or down if it would exceed the ceiling or sum_cap.
     * The amount must be a multiple of it; the target and the limit of sum_cap must be at least this. 0: the
     * currency's usual unit, such as a cent, or no rounding if the asset is not a currency. A decimal of the
     * ledger, such as "5.00". */
    public Builder setRoundTo(BigDecimal value) { return set("round_to", value); }

    /** Compare the threshold with <code>available</code> plus <code>held</code>, so that a large hold alone does not
     * cross it. */
    public Builder setIgnoreHolds(boolean value) { return set("ignore_holds", value); }

    /** A duration, in whole seconds, up to 100 years: each top-up buys a paid grant that lasts this long. 0: it
     * credits the plain balance, or with a <code>price</code> buys a grant that never ends. Text with a unit,
     * such as "15m". */
    public Builder setExpiresIn(Duration value) { return set("expires_in", value); }

    /** Ends a pause and a back-off, but no final decline. If the card has had one and there is no pause, it is
     * refused as FINAL_DECLINE. With <code>account</code> alone it keeps the present terms, and a policy that is
     * off stays off. Without it, a paused policy stays paused. */
    public Builder setResume(boolean value) { return set("resume", value); }

    /** Keep the terms that you leave out. <code>amount</code> and <code>target</code> replace each other. If the
     * account has no policy, <code>back_off</code> is 1 hour and <code>key_lifetime</code> 23 hours. If its
     * policy is off, a merge is refused as TOP_UP_POLICY_OFF. */
    public Builder setMerge(boolean value) { return set("merge", value); }

    /** With <code>merge</code>: the terms to remove, by the names of their fields. A policy cannot be without
     * <code>threshold</code>, or without both <code>amount</code> and <code>target</code>. "price" can be removed
     * without <code>merge</code> too. */
    public Builder setRemove(List<String> value) { return set("remove", value); }

    /** What the card is charged for <code>amount</code>: more than 0, in whole coins. Each top-up then buys a grant
     * with this price. Not together with <code>target</code> or <code>source_account</code>. Absent: the policy
     * keeps its price, even without <code>merge</code>, and another <code>amount</code> is refused as
     * CONFLICTING_TERMS. A decimal of the ledger, such as "5.00". */
    public Builder setPrice(BigDecimal value) { return set("price", value); }

    /** The currency of <code>price</code>, as a code of ISO 4217 such as "USD". The price then has that currency's
     * decimals. Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the
     * policy has another currency. */
    public Builder setCurrency(String value) { return set("currency", value); }

    /** What the price bought when the policy was read. If you send it back with another <code>amount</code> and the
     * same price, the request is invalid. To sell another amount at the same price, leave it out. */
    public Builder setAsRead(AsReadParams value) { return set("as_read", value); }

    /** Remove the terms that you leave out, except <code>price</code>. Not together with <code>merge</code>. This
     * field is not content. */
    public Builder setReplace(boolean value) { return set("replace", value); }

    /** Ends the final decline of the policy's card and a back-off, but no pause. Like <code>resume</code>, it needs
     * no terms. */
    public Builder setRetryCard(boolean value) { return set("retry_card", value); }

    /** Lets top-ups pay what the account owes at this moment, however large that debt is. It allows no later debt,
     * and ends no pause or wait. Like <code>resume</code>, it needs no terms. */
    public Builder setCollectDebt(boolean value) { return set("collect_debt", value); }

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

    public SetTopUpPolicyParams build() { return new SetTopUpPolicyParams(fields()); }
  }
}
