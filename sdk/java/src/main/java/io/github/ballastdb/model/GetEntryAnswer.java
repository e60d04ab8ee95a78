// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** GetEntryResponse has the entry. */
public final class GetEntryAnswer extends Model {
  @SerializedName("entry") private Entry entry;
  @SerializedName("state") private ReadState state;

  public Entry getEntry() { return entry; }

  public ReadState getState() { return state; }
}
