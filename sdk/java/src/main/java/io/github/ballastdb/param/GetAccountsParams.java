// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.List;
import java.util.Map;

/** The request of <code>getAccounts</code>. */
public final class GetAccountsParams extends Params {
  private GetAccountsParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(List<String> ids) { return new Builder().setIds(ids); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public List<String> getIds() { return get("ids"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** 1 to 1,000 ids. */
    public Builder setIds(List<String> value) { return set("ids", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public GetAccountsParams build() { return new GetAccountsParams(fields()); }
  }
}
