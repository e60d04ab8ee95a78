// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListHoldsResponse is one page. */
public final class ListHoldsAnswer extends Model {
  @SerializedName("holds") private List<HoldRecord> holds = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  /** Newest first. A short or empty page is not necessarily the last. */
  public List<HoldRecord> getHolds() { return holds; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
