// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** FreezeAfter is an account's freeze flags after an entry. */
public final class FreezeAfter extends Model {
  @SerializedName("frozen") private boolean frozen;
  @SerializedName("frozen_credits") private boolean frozenCredits;
  @SerializedName("suspended") private boolean suspended;

  /** No debits are accepted, except as <code>suspended</code> says. */
  public boolean getFrozen() { return frozen; }

  /** No credits either. */
  public boolean getFrozenCredits() { return frozenCredits; }

  /** The freeze is a suspension: it refuses only new work, and running work still pays. <code>frozen</code> is then
   * true too. Absent: false. */
  public boolean getSuspended() { return suspended; }
}
