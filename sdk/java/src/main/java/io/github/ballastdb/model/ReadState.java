// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Duration;
import java.time.Instant;

/** ReadState says what a read saw. */
public final class ReadState extends Model {
  @SerializedName("index") private long index;
  @SerializedName("log_time") private Instant logTime;
  @SerializedName("stale") private boolean stale;
  @SerializedName("age") private Duration age;
  @SerializedName("ended_since") private Instant endedSince;

  /** The applied log index that the answer shows. */
  public long getIndex() { return index; }

  /** Log time at that index. Absent on an empty store. */
  public Instant getLogTime() { return logTime; }

  /** True for a stale read. */
  public boolean getStale() { return stale; }

  /** Stale reads: the time since the member last heard from a leader. "-1ns": never since it started. Text with a
   * unit, such as "15m". */
  public Duration getAge() { return age; }

  /** A list with ended grants or top-ups has all that ended since this log time. Absent for other reads, and on a
   * cluster with a test clock, which forgets nothing. */
  public Instant getEndedSince() { return endedSince; }
}
