// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** GetHoldResponse answers a GetHoldRequest. */
public final class GetHoldAnswer extends Model {
  @SerializedName("hold") private HoldRecord hold;
  @SerializedName("state") private ReadState state;

  public HoldRecord getHold() { return hold; }

  public ReadState getState() { return state; }
}
