// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** GetStatementResponse is one page of a statement. */
public final class GetStatementAnswer extends Model {
  @SerializedName("entries") private List<Entry> entries = List.of();
  @SerializedName("next_before_sequence") private long nextBeforeSequence;
  @SerializedName("scale") private long scale;
  @SerializedName("state") private ReadState state;
  @SerializedName("next_after_sequence") private long nextAfterSequence;

  /** Newest first, or oldest first with <code>forward</code>. A short page is not necessarily the last. */
  public List<Entry> getEntries() { return entries; }

  /** Pass it as before_sequence for the next page. 0: this was the last, or <code>forward</code> is set. */
  public long getNextBeforeSequence() { return nextBeforeSequence; }

  /** The ledger's scale. */
  public long getScale() { return scale; }

  public ReadState getState() { return state; }

  /** With <code>forward</code>, pass it as after_sequence for the next page. 0: this was the last, or
   * <code>forward</code> is not set. */
  public long getNextAfterSequence() { return nextAfterSequence; }
}
