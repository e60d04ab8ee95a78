// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Instant;
import java.util.Map;

/** The request of <code>getReferenceTotal</code>. */
public final class GetReferenceTotalParams extends Params {
  private GetReferenceTotalParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account, String reference) { return new Builder().setAccount(account).setReference(reference); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Instant getFrom() { return get("from"); }
  public Instant getUntil() { return get("until"); }
  public String getTimezone() { return get("timezone"); }
  public String getBy() { return get("by"); }
  public String getMonth() { return get("month"); }
  public String getDay() { return get("day"); }
  public String getReference() { return get("reference"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Id of a customer's account, with or without a parent. */
    public Builder setAccount(String value) { return set("account", value); }

    /** The first instant. If absent: since the first entry. */
    public Builder setFrom(Instant value) { return set("from", value); }

    /** The first instant after the period. If absent: no end. */
    public Builder setUntil(Instant value) { return set("until", value); }

    /** The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC. */
    public Builder setTimezone(String value) { return set("timezone", value); }

    /** Whether entries count by their booking, which is the default, or by the caller's event time. Known values:
     * booking, event_time. */
    public Builder setBy(String value) { return set("by", value); }

    /** A month of the time zone, such as 2026-11, in place of <code>from</code> and <code>until</code>. */
    public Builder setMonth(String value) { return set("month", value); }

    /** A day of the time zone, such as 2026-11-30, in place of <code>from</code> and <code>until</code>. */
    public Builder setDay(String value) { return set("day", value); }

    /** The whole reference. */
    public Builder setReference(String value) { return set("reference", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public GetReferenceTotalParams build() { return new GetReferenceTotalParams(fields()); }
  }
}
