// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.Map;

/** AccountSums is the row of one account. */
public final class AccountSums extends Model {
  @SerializedName("account") private String account;
  @SerializedName("parent") private String parent;
  @SerializedName("system") private boolean system;
  @SerializedName("sums") private Sums sums;
  @SerializedName("free") private Sums free;
  @SerializedName("labels") private Map<String, String> labels = Map.of();

  /** Id of the account. */
  public String getAccount() { return account; }

  /** Its parent, if it has one. Such an account has no balance: what it and those below it spent came in as a
   * transfer. It is also in the row of its root, so it is not in the totals, even if its root is not selected. */
  public String getParent() { return parent; }

  /** True: one of the ledger's own accounts. All its movements are transfers, and it is not in the totals. */
  public boolean getSystem() { return system; }

  public Sums getSums() { return sums; }

  public Sums getFree() { return free; }

  /** Its present labels with the keys in <code>label_column</code>. */
  public Map<String, String> getLabels() { return labels; }
}
