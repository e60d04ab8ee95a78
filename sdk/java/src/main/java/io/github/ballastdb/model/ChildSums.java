// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ChildSums are what a child account and the accounts below it spent. */
public final class ChildSums extends Model {
  @SerializedName("account") private String account;
  @SerializedName("sums") private Sums sums;
  @SerializedName("free") private Sums free;
  @SerializedName("codes") private List<CodeSums> codes = List.of();

  /** Id of the child account. */
  public String getAccount() { return account; }

  public Sums getSums() { return sums; }

  public Sums getFree() { return free; }

  /** The same by code, in order of code. */
  public List<CodeSums> getCodes() { return codes; }
}
