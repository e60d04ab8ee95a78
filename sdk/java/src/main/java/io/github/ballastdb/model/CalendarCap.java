// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;

/** CalendarCap limits what an account and those below it spend in a day, a week, a month or a year, or in total. */
public final class CalendarCap extends Model {
  @SerializedName("period") private String period;
  @SerializedName("limit") private BigDecimal limit;
  @SerializedName("limit_units") private BigInteger limitUnits;
  @SerializedName("timezone") private String timezone;
  @SerializedName("from") private String from;
  @SerializedName("alert_percent") private long alertPercent;
  @SerializedName("alerts") private List<Long> alerts = List.of();
  @SerializedName("already_used") private BigDecimal alreadyUsed;
  @SerializedName("already_used_units") private BigInteger alreadyUsedUnits;

  /** "day", "week", "month", "year" or "total". A total cap has one window, which begins when the cap is set and
   * never ends. It has no <code>timezone</code> and no <code>from</code>. */
  public String getPeriod() { return period; }

  /** The highest sum in one window, at least 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLimit() { return limit; }

  /** <code>limit</code> in minor units: a whole number. */
  public BigInteger getLimitUnits() { return limitUnits; }

  /** The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the
   * account's cap for this period, or else UTC. Reads show UTC as empty. */
  public String getTimezone() { return timezone; }

  /** When one of the windows begins, by the clocks of the time zone: "2027-01-17" or "2027-01-17T06:00". Empty:
   * that of the account's cap for this period, or else "2001-01-01", so that windows begin at midnight, on
   * Monday, on the 1st, or on 1 January. */
  public String getFrom() { return from; }

  /** 1 to 100: write an entry when this share of the limit is used, once in each window. 0: no alert. */
  public long getAlertPercent() { return alertPercent; }

  /** Up to 4 such shares, in place of <code>alert_percent</code>, which is then the lowest. [0]: no alert. Empty:
   * <code>alert_percent</code> replaces only that share, and the others stay. Reads have it if there are such
   * others, and an entry also if its operation had it. */
  public List<Long> getAlerts() { return alerts; }

  /** Start the cap afresh with this count in its present window. An amount, at least 0. Reads never have it. A
   * decimal of the ledger, such as "5.00". */
  public BigDecimal getAlreadyUsed() { return alreadyUsed; }

  /** <code>already_used</code> in minor units: a whole number. */
  public BigInteger getAlreadyUsedUnits() { return alreadyUsedUnits; }
}
