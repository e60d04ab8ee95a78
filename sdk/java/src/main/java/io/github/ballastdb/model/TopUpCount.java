// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Duration;

/** TopUpCount limits the number of top-ups in a sliding window of log time. */
public final class TopUpCount extends Model {
  @SerializedName("window") private Duration window;
  @SerializedName("limit") private long limit;

  /** A duration, 1 second to 400 days. Text with a unit, such as "15m". */
  public Duration getWindow() { return window; }

  /** At least 1. */
  public long getLimit() { return limit; }
}
