// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** GetTopUpResponse answers a GetTopUpRequest. */
public final class GetTopUpAnswer extends Model {
  @SerializedName("top_up") private TopUpRecord topUp;
  @SerializedName("state") private ReadState state;

  public TopUpRecord getTopUp() { return topUp; }

  public ReadState getState() { return state; }
}
