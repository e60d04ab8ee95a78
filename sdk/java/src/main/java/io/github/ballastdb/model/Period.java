// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** Period is a half-open range of time: <code>from</code> belongs to it, and <code>until</code> does not. */
public final class Period extends Model {
  @SerializedName("from") private Instant from;
  @SerializedName("until") private Instant until;
  @SerializedName("timezone") private String timezone;
  @SerializedName("by") private String by;
  @SerializedName("month") private String month;
  @SerializedName("day") private String day;

  /** The first instant. If absent: since the first entry. */
  public Instant getFrom() { return from; }

  /** The first instant after the period. If absent: no end. */
  public Instant getUntil() { return until; }

  /** The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC. */
  public String getTimezone() { return timezone; }

  /** Whether entries count by their booking, which is the default, or by the caller's event time. Known values:
   * booking, event_time. */
  public String getBy() { return by; }

  /** A month of the time zone, such as 2026-11, in place of <code>from</code> and <code>until</code>. */
  public String getMonth() { return month; }

  /** A day of the time zone, such as 2026-11-30, in place of <code>from</code> and <code>until</code>. */
  public String getDay() { return day; }
}
