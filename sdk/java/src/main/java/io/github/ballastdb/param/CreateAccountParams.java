// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Map;

/** The request of <code>createAccount</code>. */
public final class CreateAccountParams extends Params {
  private CreateAccountParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getLedger() { return get("ledger"); }
  public BigDecimal getFloor() { return get("floor"); }
  public BigDecimal getCeiling() { return get("ceiling"); }
  public BigDecimal getDebtLimit() { return get("debt_limit"); }
  public String getParent() { return get("parent"); }
  public Map<String, String> getLabels() { return get("labels"); }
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

    /** The new id: 1 to 64 bytes of printable text, unique in the store, not starting with '@'. */
    public Builder setAccount(String value) { return set("account", value); }

    /** The ledger's name. Required unless <code>parent</code> is set. */
    public Builder setLedger(String value) { return set("ledger", value); }

    /** The lowest balance that a debit may leave, at most 0: "-5.00" allows an overdraft of 5.00. A decimal of the
     * ledger, such as "5.00". */
    public Builder setFloor(BigDecimal value) { return set("floor", value); }

    /** The highest balance that a credit may leave, at least 0. Absent: no ceiling. A decimal of the ledger, such as
     * "5.00". */
    public Builder setCeiling(BigDecimal value) { return set("ceiling", value); }

    /** How far a charge or an overrun may take <code>available</code> below 0, at least 0. Absent: the account
     * follows its ledger. A retry that differs only in 0 or absence gets the first answer. A decimal of the
     * ledger, such as "5.00". */
    public Builder setDebtLimit(BigDecimal value) { return set("debt_limit", value); }

    /** The account whose money this one spends, under the caps and freezes of every level. The new account has its
     * parent's ledger, so <code>ledger</code> may be empty, and no floor, ceiling or debt limit. The parent never
     * changes, and there are at most four levels. */
    public Builder setParent(String value) { return set("parent", value); }

    /** Its first labels: see SetLabels. It inherits none from a parent. */
    public Builder setLabels(Map<String, String> value) { return set("labels", value); }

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

    public CreateAccountParams build() { return new CreateAccountParams(fields()); }
  }
}
