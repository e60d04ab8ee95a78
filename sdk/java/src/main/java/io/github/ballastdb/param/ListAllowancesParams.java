// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listAllowances</code>. */
public final class ListAllowancesParams extends Params {
  private ListAllowancesParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListAllowancesParams build() { return new ListAllowancesParams(fields()); }
  }
}
