// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListTopUpsResponse is one page. */
public final class ListTopUpsAnswer extends Model {
  @SerializedName("top_ups") private List<TopUpRecord> topUps = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  /** A short or empty page is not necessarily the last. */
  public List<TopUpRecord> getTopUps() { return topUps; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
