// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listHistory</code>. */
public final class ListHistoryParams extends Params {
  private ListHistoryParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getTimezone() { return get("timezone"); }
  public Long getPageSize() { return get("page_size"); }
  public String getPageToken() { return get("page_token"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Id of a customer's account. Its history covers its subaccounts. The history of a subaccount, such as an API
     * key, has what that subaccount and those below it have spent. */
    public Builder setAccount(String value) { return set("account", value); }

    /** The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC. Send the same time zone for every
     * page. */
    public Builder setTimezone(String value) { return set("timezone", value); }

    /** 1 to 1,000; 0: 100. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** From the previous page. Empty: the first. */
    public Builder setPageToken(String value) { return set("page_token", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListHistoryParams build() { return new ListHistoryParams(fields()); }
  }
}
