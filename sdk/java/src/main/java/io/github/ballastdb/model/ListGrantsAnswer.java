// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListGrantsResponse is a page of grants. */
public final class ListGrantsAnswer extends Model {
  @SerializedName("grants") private List<GrantRecord> grants = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  /** The grants. */
  public List<GrantRecord> getGrants() { return grants; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
