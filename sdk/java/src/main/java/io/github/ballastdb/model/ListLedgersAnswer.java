// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListLedgersResponse lists them. */
public final class ListLedgersAnswer extends Model {
  @SerializedName("ledgers") private List<Ledger> ledgers = List.of();
  @SerializedName("state") private ReadState state;

  /** In order of creation. */
  public List<Ledger> getLedgers() { return ledgers; }

  public ReadState getState() { return state; }
}
