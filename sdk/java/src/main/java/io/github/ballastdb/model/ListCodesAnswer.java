// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListCodesResponse has the codes of a ledger that have a name. */
public final class ListCodesAnswer extends Model {
  @SerializedName("codes") private List<NamedCode> codes = List.of();
  @SerializedName("state") private ReadState state;

  /** All of them, in order of their numbers. */
  public List<NamedCode> getCodes() { return codes; }

  public ReadState getState() { return state; }
}
