// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>find</code>. */
public final class FindParams extends Params {
  private FindParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String text) { return new Builder().setText(text); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getText() { return get("text"); }
  public String getConsistency() { return get("consistency"); }
  public Long getPageSize() { return get("page_size"); }
  public String getPageToken() { return get("page_token"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** An operation id or a reference, 1 to 255 bytes. */
    public Builder setText(String value) { return set("text", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    /** The most entries, and the most refusals, on a page: 1 to 1,000. 0: 100 entries and 20 refusals. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** From the previous page. Empty: the first. */
    public Builder setPageToken(String value) { return set("page_token", value); }

    public FindParams build() { return new FindParams(fields()); }
  }
}
