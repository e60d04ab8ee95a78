// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>getBudget</code>. */
public final class GetBudgetParams extends Params {
  private GetBudgetParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getConsistency() { return get("consistency"); }
  public String getCode() { return get("code"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account, with or without a parent. */
    public Builder setAccount(String value) { return set("account", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    /** A name or a decimal number: answer for a charge with this code. Empty: for one without a code. */
    public Builder setCode(String value) { return set("code", value); }

    public GetBudgetParams build() { return new GetBudgetParams(fields()); }
  }
}
