// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** ReferenceTotal adds up the charges with one reference, of an account and of those below it. */
public final class ReferenceTotal extends Model {
  @SerializedName("reference") private String reference;
  @SerializedName("charges") private long charges;
  @SerializedName("used") private BigDecimal used;
  @SerializedName("used_units") private BigInteger usedUnits;
  @SerializedName("refunded") private BigDecimal refunded;
  @SerializedName("refunded_units") private BigInteger refundedUnits;
  @SerializedName("uncharged") private BigDecimal uncharged;
  @SerializedName("uncharged_units") private BigInteger unchargedUnits;
  @SerializedName("first_time") private Instant firstTime;
  @SerializedName("last_time") private Instant lastTime;

  /** The reference. Empty: the charges that have none. */
  public String getReference() { return reference; }

  /** Number of charges. A charge above its hold counts once. */
  public long getCharges() { return charges; }

  /** Their sum. As in reports, transfers to other accounts do not count. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUsed() { return used; }

  /** <code>used</code> in minor units: a whole number. */
  public BigInteger getUsedUnits() { return usedUnits; }

  /** The sum of the refunds. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRefunded() { return refunded; }

  /** <code>refunded</code> in minor units: a whole number. */
  public BigInteger getRefundedUnits() { return refundedUnits; }

  /** What the charges could not book. Absent: 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUncharged() { return uncharged; }

  /** <code>uncharged</code> in minor units: a whole number. */
  public BigInteger getUnchargedUnits() { return unchargedUnits; }

  /** When the first charge counts, by the period's basis. If absent: there is no charge. */
  public Instant getFirstTime() { return firstTime; }

  /** When the last charge counts, likewise. */
  public Instant getLastTime() { return lastTime; }
}
