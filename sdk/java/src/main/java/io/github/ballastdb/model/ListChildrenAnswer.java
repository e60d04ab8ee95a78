// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListChildrenResponse is a page of accounts. */
public final class ListChildrenAnswer extends Model {
  @SerializedName("accounts") private List<Account> accounts = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  /** The children, closed ones too, oldest first. */
  public List<Account> getAccounts() { return accounts; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
