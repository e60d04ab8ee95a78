// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listGrants</code>. */
public final class ListGrantsParams extends Params {
  private ListGrantsParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Boolean getAll() { return get("all"); }
  public Long getPageSize() { return get("page_size"); }
  public String getPageToken() { return get("page_token"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** Also list grants that are used up or have ended, newest first and in pages. Otherwise the answer has all
     * grants with money left, held or waiting, in the order in which they are spent. */
    public Builder setAll(boolean value) { return set("all", value); }

    /** With <code>all</code>: 1 to 1,000; 0: 100. The first page is longer if more grants than that are due to be
     * made. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** From the previous page. Empty: the first. */
    public Builder setPageToken(String value) { return set("page_token", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListGrantsParams build() { return new ListGrantsParams(fields()); }
  }
}
