// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Spender is an account with a parent, and what it has spent. */
public final class Spender extends Model {
  @SerializedName("account") private String account;
  @SerializedName("parent") private String parent;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("spent") private BigDecimal spent;
  @SerializedName("spent_units") private BigInteger spentUnits;

  /** Id of the account. */
  public String getAccount() { return account; }

  /** Id of its parent. */
  public String getParent() { return parent; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of <code>spent</code>: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Its own charges and transfers, less refunds. What is held does not count, and accounts below it have rows of
   * their own. A decimal of the ledger, such as "5.00". */
  public BigDecimal getSpent() { return spent; }

  /** <code>spent</code> in minor units: a whole number. */
  public BigInteger getSpentUnits() { return spentUnits; }
}
