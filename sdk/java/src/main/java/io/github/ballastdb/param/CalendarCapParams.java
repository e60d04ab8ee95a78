// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

/** A part of a request. */
public final class CalendarCapParams extends Params {
  private CalendarCapParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String period, BigDecimal limit) { return new Builder().setPeriod(period).setLimit(limit); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getPeriod() { return get("period"); }
  public BigDecimal getLimit() { return get("limit"); }
  public String getTimezone() { return get("timezone"); }
  public String getFrom() { return get("from"); }
  public Long getAlertPercent() { return get("alert_percent"); }
  public List<Long> getAlerts() { return get("alerts"); }
  public BigDecimal getAlreadyUsed() { return get("already_used"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** "day", "week", "month", "year" or "total". A total cap has one window, which begins when the cap is set and
     * never ends. It has no <code>timezone</code> and no <code>from</code>. */
    public Builder setPeriod(String value) { return set("period", value); }

    /** The highest sum in one window, at least 0. A decimal of the ledger, such as "5.00". */
    public Builder setLimit(BigDecimal value) { return set("limit", value); }

    /** The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the
     * account's cap for this period, or else UTC. Reads show UTC as empty. */
    public Builder setTimezone(String value) { return set("timezone", value); }

    /** When one of the windows begins, by the clocks of the time zone: "2027-01-17" or "2027-01-17T06:00". Empty:
     * that of the account's cap for this period, or else "2001-01-01", so that windows begin at midnight, on
     * Monday, on the 1st, or on 1 January. */
    public Builder setFrom(String value) { return set("from", value); }

    /** 1 to 100: write an entry when this share of the limit is used, once in each window. 0: no alert. */
    public Builder setAlertPercent(long value) { return set("alert_percent", value); }

    /** Up to 4 such shares, in place of <code>alert_percent</code>, which is then the lowest. [0]: no alert. Empty:
     * <code>alert_percent</code> replaces only that share, and the others stay. Reads have it if there are such
     * others, and an entry also if its operation had it. */
    public Builder setAlerts(List<Long> value) { return set("alerts", value); }

    /** Start the cap afresh with this count in its present window. An amount, at least 0. Reads never have it. A
     * decimal of the ledger, such as "5.00". */
    public Builder setAlreadyUsed(BigDecimal value) { return set("already_used", value); }

    public CalendarCapParams build() { return new CalendarCapParams(fields()); }
  }
}
