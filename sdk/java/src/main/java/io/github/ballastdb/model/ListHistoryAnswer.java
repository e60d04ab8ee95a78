// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListHistoryResponse is a page of a customer's history. */
public final class ListHistoryAnswer extends Model {
  @SerializedName("rows") private List<HistoryRow> rows = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("truncated") private boolean truncated;
  @SerializedName("ledger") private String ledger;
  @SerializedName("asset") private String asset;
  @SerializedName("scale") private long scale;
  @SerializedName("state") private ReadState state;

  /** The rows, in order of their newest entries, newest first. */
  public List<HistoryRow> getRows() { return rows; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  /** True on the last page if older entries of the account have expired. The rows then do not add up to the
   * balance. */
  public boolean getTruncated() { return truncated; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** The ledger's asset. */
  public String getAsset() { return asset; }

  /** Scale of the amounts: decimal places of a minor unit. */
  public long getScale() { return scale; }

  public ReadState getState() { return state; }
}
