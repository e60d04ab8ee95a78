// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** Effect says what an operation did, beyond the balances. */
public final class Effect extends Model {
  @SerializedName("changes") private List<CreditChange> changes = List.of();
  @SerializedName("unchanged") private boolean unchanged;
  @SerializedName("room") private BigDecimal room;
  @SerializedName("room_units") private BigInteger roomUnits;
  @SerializedName("owed_again") private BigDecimal owedAgain;
  @SerializedName("owed_again_units") private BigInteger owedAgainUnits;
  @SerializedName("next_grant_at") private Instant nextGrantAt;
  @SerializedName("expired") private BigDecimal expired;
  @SerializedName("expired_units") private BigInteger expiredUnits;
  @SerializedName("removed") private List<String> removed = List.of();
  @SerializedName("paused") private boolean paused;
  @SerializedName("rests_until") private Instant restsUntil;
  @SerializedName("held_back") private String heldBack;
  @SerializedName("warnings") private List<String> warnings = List.of();
  @SerializedName("obstacles") private List<String> obstacles = List.of();
  @SerializedName("write_off_cancelled") private BigDecimal writeOffCancelled;
  @SerializedName("write_off_cancelled_units") private BigInteger writeOffCancelledUnits;

  /** The credit and the money that moved, one for each currency. The first has the credit. */
  public List<CreditChange> getChanges() { return changes; }

  /** The allowance had these terms already, or there was none to end. After a change of labels: the account had
   * these labels already. */
  public boolean getUnchanged() { return unchanged; }

  /** After extra room: what the cap still allows in its present window. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRoom() { return room; }

  /** <code>room</code> in minor units: a whole number. */
  public BigInteger getRoomUnits() { return roomUnits; }

  /** After the refund of a grant: debt that the grant had paid and that is owed again. It is a part of
   * <code>revoked</code>. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getOwedAgain() { return owedAgain; }

  /** <code>owed_again</code> in minor units: a whole number. */
  public BigInteger getOwedAgainUnits() { return owedAgainUnits; }

  /** If an allowance's terms granted no credit: when its next grant comes. Absent if none will come. */
  public Instant getNextGrantAt() { return nextGrantAt; }

  /** After a refund, a reversal, a void or a capture: credit that went back to grants that have ended, and expired
   * at once. An amount. Absent if none did. A decimal of the ledger, such as "5.00". */
  public BigDecimal getExpired() { return expired; }

  /** <code>expired</code> in minor units: a whole number. */
  public BigInteger getExpiredUnits() { return expiredUnits; }

  /** The terms that the operation has removed or reset to their defaults, such as "free" or "sum_cap". A cap is
   * named by its period or window, such as "month" or "1h0m0s", and its alerts as in "month.alerts". */
  public List<String> getRemoved() { return removed; }

  /** The top-up policy is paused, so it charges no card until it is resumed. Absent if it is not. */
  public boolean getPaused() { return paused; }

  /** When the top-up policy's back-off after a decline ends. Absent if there is none. */
  public Instant getRestsUntil() { return restsUntil; }

  /** Why the account gets no top-up although it is below the policy's threshold: the name of a TopUpObstacle, such
   * as "back_off". Absent if nothing holds it back. */
  public String getHeldBack() { return heldBack; }

  /** Sentences for people, about terms that were accepted but look like a mistake. */
  public List<String> getWarnings() { return warnings; }

  /** After a change of a top-up policy: every obstacle that remains, as in a read of the policy. */
  public List<String> getObstacles() { return obstacles; }

  /** After a refund or a won dispute: the part that has cancelled a write-off. The customer had not paid that part,
   * so she does not get it. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getWriteOffCancelled() { return writeOffCancelled; }

  /** <code>write_off_cancelled</code> in minor units: a whole number. */
  public BigInteger getWriteOffCancelledUnits() { return writeOffCancelledUnits; }
}
