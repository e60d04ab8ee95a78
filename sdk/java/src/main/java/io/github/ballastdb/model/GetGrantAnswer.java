// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** GetGrantResponse has a grant. */
public final class GetGrantAnswer extends Model {
  @SerializedName("grant") private GrantRecord grant;
  @SerializedName("state") private ReadState state;

  public GrantRecord getGrant() { return grant; }

  public ReadState getState() { return state; }
}
