// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListAllowancesResponse has all allowances of an account. */
public final class ListAllowancesAnswer extends Model {
  @SerializedName("allowances") private List<GetAllowanceAnswer> allowances = List.of();
  @SerializedName("state") private ReadState state;

  /** In order of name, each without <code>state</code>. One that has ended stays until a new name needs its place. */
  public List<GetAllowanceAnswer> getAllowances() { return allowances; }

  public ReadState getState() { return state; }
}
