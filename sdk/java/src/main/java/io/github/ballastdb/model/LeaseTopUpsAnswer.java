// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** LeaseTopUpsResponse is what was leased. */
public final class LeaseTopUpsAnswer extends Model {
  @SerializedName("top_ups") private List<TopUpRecord> topUps = List.of();

  /** The top-ups, with their new leases. */
  public List<TopUpRecord> getTopUps() { return topUps; }
}
