// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** CalendarCapUse is a calendar cap with what counts against it in its present window. */
public final class CalendarCapUse extends Model {
  @SerializedName("cap") private CalendarCap cap;
  @SerializedName("used") private BigDecimal used;
  @SerializedName("used_units") private BigInteger usedUnits;
  @SerializedName("started_at") private Instant startedAt;
  @SerializedName("resets_at") private Instant resetsAt;
  @SerializedName("extra") private BigDecimal extra;
  @SerializedName("extra_units") private BigInteger extraUnits;

  public CalendarCap getCap() { return cap; }

  /** What counts against it. Only overruns, or a lower limit, take it above the limit. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getUsed() { return used; }

  /** <code>used</code> in minor units: a whole number. */
  public BigInteger getUsedUnits() { return usedUnits; }

  /** When the window began. */
  public Instant getStartedAt() { return startedAt; }

  /** When the window ends and the count starts again from 0. A total cap never resets, and has the latest time that
   * there is, in the year 2262. */
  public Instant getResetsAt() { return resetsAt; }

  /** Room beyond the limit in this window. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getExtra() { return extra; }

  /** <code>extra</code> in minor units: a whole number. */
  public BigInteger getExtraUnits() { return extraUnits; }
}
