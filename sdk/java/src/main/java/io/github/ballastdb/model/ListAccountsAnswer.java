// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListAccountsResponse is one page. */
public final class ListAccountsAnswer extends Model {
  @SerializedName("accounts") private List<Account> accounts = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;
  @SerializedName("total") private Long total;
  @SerializedName("total_balance") private TotalBalance totalBalance;

  /** In order of id. */
  public List<Account> getAccounts() { return accounts; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }

  /** If the request has <code>count</code>: the number of selected accounts, those of earlier pages included. */
  public Long getTotal() { return total; }

  public TotalBalance getTotalBalance() { return totalBalance; }
}
