// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listTopUps</code>. */
public final class ListTopUpsParams extends Params {
  private ListTopUpsParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder() { return new Builder(); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Boolean getIncludeEnded() { return get("include_ended"); }
  public Long getPageSize() { return get("page_size"); }
  public String getPageToken() { return get("page_token"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Also those that have ended. */
    public Builder setIncludeEnded(boolean value) { return set("include_ended", value); }

    /** 1 to 1,000; 0: 100. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** From the previous page. Empty: the first. */
    public Builder setPageToken(String value) { return set("page_token", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListTopUpsParams build() { return new ListTopUpsParams(fields()); }
  }
}
