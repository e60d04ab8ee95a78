// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** TopUpHeldBack says what a top-up that is due waits for. */
public final class TopUpHeldBack extends Model {
  @SerializedName("obstacle") private String obstacle;
  @SerializedName("until") private Instant until;

  /** A cap, the ceiling, room for its grant, a large debt, or the back-off after a cancelled top-up. Known values:
   * paused, unused, frozen, ceiling, back_off, count_cap, sum_cap, grants, source, debt, final_decline. */
  public String getObstacle() { return obstacle; }

  /** The top-up does not open before this log time,. It opens later if its amount grows meanwhile. If absent: the
   * obstacle has no fixed end. */
  public Instant getUntil() { return until; }
}
