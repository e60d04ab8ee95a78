// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** The request of <code>advanceClock</code>. */
public final class AdvanceClockParams extends Params {
  private AdvanceClockParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder() { return new Builder(); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Duration getBy() { return get("by"); }
  public Instant getTo() { return get("to"); }
  public String getId() { return get("id"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** A duration, by which the clock moves forward: at most 10 years. Set this or to. Text with a unit, such as
     * "15m". */
    public Builder setBy(Duration value) { return set("by", value); }

    /** The time to move the clock to. It may be the present time of the clock. */
    public Builder setTo(Instant value) { return set("to", value); }

    /** Names the change, which takes effect once. Default: a new UUIDv7. */
    public Builder setId(String value) { return set("id", value); }

    public AdvanceClockParams build() { return new AdvanceClockParams(fields()); }
  }
}
