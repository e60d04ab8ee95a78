// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** GetTopUpPolicyResponse has an account's policy and the state of its top-ups. */
public final class GetTopUpPolicyAnswer extends Model {
  @SerializedName("policy") private SetTopUpPolicy policy;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("open_top_up") private String openTopUp;
  @SerializedName("made") private long made;
  @SerializedName("declines") private long declines;
  @SerializedName("rests_until") private Instant restsUntil;
  @SerializedName("looks_at") private Instant looksAt;
  @SerializedName("counted") private long counted;
  @SerializedName("summed") private BigDecimal summed;
  @SerializedName("summed_units") private BigInteger summedUnits;
  @SerializedName("state") private ReadState state;
  @SerializedName("paused") private boolean paused;
  @SerializedName("held_back") private String heldBack;
  @SerializedName("paused_at") private Instant pausedAt;
  @SerializedName("paused_by") private String pausedBy;
  @SerializedName("final_decline") private boolean finalDecline;
  @SerializedName("decline_reason") private String declineReason;
  @SerializedName("obstacles") private List<String> obstacles = List.of();

  public SetTopUpPolicy getPolicy() { return policy; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Id of the open top-up; empty: there is none. */
  public String getOpenTopUp() { return openTopUp; }

  /** Top-ups made so far. */
  public long getMade() { return made; }

  /** Declined in a row. */
  public long getDeclines() { return declines; }

  /** Log time at which the back-off after a decline ends; if absent: no back-off applies. */
  public Instant getRestsUntil() { return restsUntil; }

  /** Log time at which the account is checked again because of a back-off or a cap; if absent: no check is
   * scheduled. */
  public Instant getLooksAt() { return looksAt; }

  /** What counts against count_cap now. */
  public long getCounted() { return counted; }

  /** What counts against sum_cap now. A decimal of the ledger, such as "5.00". */
  public BigDecimal getSummed() { return summed; }

  /** <code>summed</code> in minor units: a whole number. */
  public BigInteger getSummedUnits() { return summedUnits; }

  public ReadState getState() { return state; }

  /** A payment was refunded or charged back. No top-up is created until the policy is resumed. After a refund,
   * removing the policy ends the pause too. */
  public boolean getPaused() { return paused; }

  /** Why the account has no open top-up although it is below its threshold. Absent: it is not below, or has one.
   * Known values: paused, unused, frozen, ceiling, back_off, count_cap, sum_cap, grants, source, debt,
   * final_decline. */
  public String getHeldBack() { return heldBack; }

  /** Log time at which the pause began. Absent if there is no pause, or if it began before cluster version 13. */
  public Instant getPausedAt() { return pausedAt; }

  /** What has caused the pause: "refund" or "chargeback". Absent if there is no pause, or if it began before
   * cluster version 12. */
  public String getPausedBy() { return pausedBy; }

  /** The policy's card has had a final decline. No top-up opens until the card changes, or the policy is set with
   * <code>retry_card</code>. */
  public boolean getFinalDecline() { return finalDecline; }

  /** The reason for the account's last decline. Absent if it had none, if it was that of another card, or if a
   * success has followed, or the card may be tried afresh. */
  public String getDeclineReason() { return declineReason; }

  /** Every obstacle that waiting does not end, even while the account is not below its threshold: "paused",
   * "final_decline", "source", "debt" and "frozen". These are names of TopUpObstacle. */
  public List<String> getObstacles() { return obstacles; }
}
