// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** LabelKeys says which labels an operation has changed. */
public final class LabelKeys extends Model {
  @SerializedName("set") private List<String> set = List.of();
  @SerializedName("removed") private List<String> removed = List.of();

  /** The keys that were given a value, sorted. */
  public List<String> getSet() { return set; }

  /** The keys that were removed, sorted. */
  public List<String> getRemoved() { return removed; }
}
