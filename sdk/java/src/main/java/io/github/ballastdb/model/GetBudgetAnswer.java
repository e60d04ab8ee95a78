// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;

/** GetBudgetResponse says what an account can spend. */
public final class GetBudgetAnswer extends Model {
  @SerializedName("spendable") private BigDecimal spendable;
  @SerializedName("spendable_units") private BigInteger spendableUnits;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("levels") private List<Account> levels = List.of();
  @SerializedName("state") private ReadState state;

  /** The largest debit with that code that would be accepted now, under the caps and freezes of every level. An
   * amount; negative if the root is in debt. A decimal of the ledger, such as "5.00". */
  public BigDecimal getSpendable() { return spendable; }

  /** <code>spendable</code> in minor units: a whole number. */
  public BigInteger getSpendableUnits() { return spendableUnits; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** The account and its ancestors with their caps. The last one is the root, which pays. */
  public List<Account> getLevels() { return levels; }

  public ReadState getState() { return state; }
}
