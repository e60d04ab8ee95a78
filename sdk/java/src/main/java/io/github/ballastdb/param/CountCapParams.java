// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Duration;
import java.util.Map;

/** A part of a request. */
public final class CountCapParams extends Params {
  private CountCapParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(Duration window, long limit) { return new Builder().setWindow(window).setLimit(limit); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Duration getWindow() { return get("window"); }
  public Long getLimit() { return get("limit"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** A duration, 1 second to 400 days. Text with a unit, such as "15m". */
    public Builder setWindow(Duration value) { return set("window", value); }

    /** At least 1. */
    public Builder setLimit(long value) { return set("limit", value); }

    public CountCapParams build() { return new CountCapParams(fields()); }
  }
}
