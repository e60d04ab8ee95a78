// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** AdvanceClockResponse means that the clock has moved, and that all that fell due is done. */
public final class AdvanceClockAnswer extends Model {
  @SerializedName("time") private Instant time;
  @SerializedName("replayed") private boolean replayed;

  /** The time that this advance reached. */
  public Instant getTime() { return time; }

  /** Whether an earlier request with this id had moved the clock already. */
  public boolean getReplayed() { return replayed; }
}
