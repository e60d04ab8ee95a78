// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;
import java.util.List;

/** WatchResponse is one message of a watch. */
public final class WatchAnswer extends Model {
  @SerializedName("entries") private List<Entry> entries = List.of();
  @SerializedName("sequence") private long sequence;
  @SerializedName("link") private String link;
  @SerializedName("newest_sequence") private long newestSequence;
  @SerializedName("index") private long index;
  @SerializedName("log_time") private Instant logTime;

  /** Entries in order of their sequence numbers, each above that of the response before. */
  public List<Entry> getEntries() { return entries; }

  /** The position: you have received every matching entry up to here. Keep it to resume. */
  public long getSequence() { return sequence; }

  /** A check value of the journal up to that position, to be kept with it: see WatchRequest.after_link. 0 at
   * position 0. */
  public String getLink() { return link; }

  /** The member's newest entry. If it equals <code>sequence</code>, you have received everything up to
   * <code>index</code>. */
  public long getNewestSequence() { return newestSequence; }

  /** The applied log index at which that was the newest entry. */
  public long getIndex() { return index; }

  /** Log time at that index. */
  public Instant getLogTime() { return logTime; }
}
