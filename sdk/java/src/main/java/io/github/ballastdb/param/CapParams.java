// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;

/** A part of a request. */
public final class CapParams extends Params {
  private CapParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(Duration window, BigDecimal limit) { return new Builder().setWindow(window).setLimit(limit); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Duration getWindow() { return get("window"); }
  public BigDecimal getLimit() { return get("limit"); }
  public BigDecimal getAlreadyUsed() { return get("already_used"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** A duration, 1 second to 400 days. Text with a unit, such as "15m". */
    public Builder setWindow(Duration value) { return set("window", value); }

    /** The highest sum, at least 0. A decimal of the ledger, such as "5.00". */
    public Builder setLimit(BigDecimal value) { return set("limit", value); }

    /** Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
     * have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00". */
    public Builder setAlreadyUsed(BigDecimal value) { return set("already_used", value); }

    public CapParams build() { return new CapParams(fields()); }
  }
}
