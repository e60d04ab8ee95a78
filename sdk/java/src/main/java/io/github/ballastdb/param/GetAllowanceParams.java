// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>getAllowance</code>. */
public final class GetAllowanceParams extends Params {
  private GetAllowanceParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getConsistency() { return get("consistency"); }
  public String getName() { return get("name"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    /** The allowance's name. Empty: the one without a name. */
    public Builder setName(String value) { return set("name", value); }

    public GetAllowanceParams build() { return new GetAllowanceParams(fields()); }
  }
}
