// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** A grant's share in an event. */
public final class EventPart extends Model {
  @SerializedName("grant") private String grant;
  @SerializedName("effect") private String effect;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("free") private boolean free;
  @SerializedName("left") private BigDecimal left;
  @SerializedName("left_units") private BigInteger leftUnits;

  /** The grant's id. */
  public String getGrant() { return grant; }

  /** What happened to the share: spent, held, released, refunded or carried. */
  public String getEffect() { return effect; }

  /** The share. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** The customer did not pay for the grant. */
  public boolean getFree() { return free; }

  /** What can still be spent of the grant afterwards. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLeft() { return left; }

  /** <code>left</code> in minor units: a whole number. */
  public BigInteger getLeftUnits() { return leftUnits; }
}
