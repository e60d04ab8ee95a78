// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** GetClockResponse has the cluster's time. */
public final class GetClockAnswer extends Model {
  @SerializedName("time") private Instant time;
  @SerializedName("test_clock") private boolean testClock;

  /** The time of the test clock. Without one, it is the present by the clock of the member that answers. */
  public Instant getTime() { return time; }

  /** Whether the cluster has a test clock, which stands still until it is advanced. */
  public boolean getTestClock() { return testClock; }
}
