// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Duration;
import java.util.Map;

/** The request of <code>leaseTopUps</code>. */
public final class LeaseTopUpsParams extends Params {
  private LeaseTopUpsParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder() { return new Builder(); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getWorker() { return get("worker"); }
  public Long getLimit() { return get("limit"); }
  public Duration getTimeout() { return get("timeout"); }
  public Boolean getPriced() { return get("priced"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The worker's name, for display: up to 64 bytes of UTF-8 without control characters. */
    public Builder setWorker(String value) { return set("worker", value); }

    /** 1 to 100. Default: 1. */
    public Builder setLimit(long value) { return set("limit", value); }

    /** The time until they may be leased again, 1 second to 1 hour. Default: 1m0s. Text with a unit, such as "15m". */
    public Builder setTimeout(Duration value) { return set("timeout", value); }

    /** Also lease top-ups with a price. Set it only if you charge their <code>price</code> instead of
     * <code>amount</code>. */
    public Builder setPriced(boolean value) { return set("priced", value); }

    public LeaseTopUpsParams build() { return new LeaseTopUpsParams(fields()); }
  }
}
