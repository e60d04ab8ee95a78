// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>getRefusals</code>. */
public final class GetRefusalsParams extends Params {
  private GetRefusalsParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getConsistency() { return get("consistency"); }
  public Long getPageSize() { return get("page_size"); }
  public String getPageToken() { return get("page_token"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Id of the account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    /** 1 to 1,000; 0: 20. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** From the previous page. Empty: the first. */
    public Builder setPageToken(String value) { return set("page_token", value); }

    public GetRefusalsParams build() { return new GetRefusalsParams(fields()); }
  }
}
