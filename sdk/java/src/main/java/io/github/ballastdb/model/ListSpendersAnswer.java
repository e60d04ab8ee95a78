// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListSpendersResponse is a page of spenders. */
public final class ListSpendersAnswer extends Model {
  @SerializedName("spenders") private List<Spender> spenders = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  /** The one that spent the most is first. Of equal ones, the oldest is. */
  public List<Spender> getSpenders() { return spenders; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
