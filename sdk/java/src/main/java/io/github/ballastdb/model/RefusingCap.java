// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;

/** RefusingCap is the cap that refused an operation. */
public final class RefusingCap extends Model {
  @SerializedName("limit") private BigDecimal limit;
  @SerializedName("limit_units") private BigInteger limitUnits;
  @SerializedName("period") private String period;
  @SerializedName("timezone") private String timezone;
  @SerializedName("window") private Duration window;
  @SerializedName("room_at") private Instant roomAt;
  @SerializedName("code") private Long code;

  /** Its limit. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLimit() { return limit; }

  /** <code>limit</code> in minor units: a whole number. */
  public BigInteger getLimitUnits() { return limitUnits; }

  /** A calendar cap: "day", "week", "month", "year" or "total". */
  public String getPeriod() { return period; }

  /** A calendar cap: its time zone. Empty: UTC. */
  public String getTimezone() { return timezone; }

  /** A rolling cap: its window. "0s" for a calendar cap. Text with a unit, such as "15m". */
  public Duration getWindow() { return window; }

  /** When there is room for the amount again, unless more is spent. If absent: waiting does not help, because the
   * cap is a total one, or the amount is above the limit. */
  public Instant getRoomAt() { return roomAt; }

  /** If the cap is only for certain codes: the number of the one that was refused. */
  public Long getCode() { return code; }
}
