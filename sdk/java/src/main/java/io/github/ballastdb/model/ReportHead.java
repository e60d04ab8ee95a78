// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** ReportHead says what an answer covers. */
public final class ReportHead extends Model {
  @SerializedName("period") private Period period;
  @SerializedName("sequence") private long sequence;
  @SerializedName("index") private long index;
  @SerializedName("log_time") private Instant logTime;
  @SerializedName("final") private boolean finalValue;
  @SerializedName("oldest_sequence") private long oldestSequence;
  @SerializedName("ledger") private String ledger;
  @SerializedName("asset") private String asset;
  @SerializedName("scale") private long scale;
  @SerializedName("cluster_id") private String clusterId;
  @SerializedName("member") private String member;

  public Period getPeriod() { return period; }

  /** Sequence number of the newest entry that was looked at; 0: there is none. */
  public long getSequence() { return sequence; }

  /** Log index of that state. */
  public long getIndex() { return index; }

  /** Log time of that state. */
  public Instant getLogTime() { return logTime; }

  /** True: later entries cannot change these sums. That is so by booking, once the period has ended. A selection by
   * labels or state can still change: HTTP then says false, and gRPC ignores that. */
  public boolean getFinal() { return finalValue; }

  /** Sequence number of the oldest entry that is kept, 1 while none has expired. By event time, expired entries
   * count as before the period. */
  public long getOldestSequence() { return oldestSequence; }

  /** The ledger. Empty: balances of all ledgers. */
  public String getLedger() { return ledger; }

  /** The ledger's asset. */
  public String getAsset() { return asset; }

  /** The ledger's number of decimals. */
  public long getScale() { return scale; }

  /** UUID of the cluster. */
  public String getClusterId() { return clusterId; }

  /** Name of the member that answered. */
  public String getMember() { return member; }
}
