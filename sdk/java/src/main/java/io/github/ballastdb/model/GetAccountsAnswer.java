// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** GetAccountsResponse answers a GetAccountsRequest. */
public final class GetAccountsAnswer extends Model {
  @SerializedName("accounts") private List<Account> accounts = List.of();
  @SerializedName("unknown") private List<String> unknown = List.of();
  @SerializedName("state") private ReadState state;

  /** The accounts found, in the order asked. */
  public List<Account> getAccounts() { return accounts; }

  /** The ids that no account has. */
  public List<String> getUnknown() { return unknown; }

  public ReadState getState() { return state; }
}
