// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** Ledger describes a ledger. */
public final class Ledger extends Model {
  @SerializedName("name") private String name;
  @SerializedName("asset") private String asset;
  @SerializedName("scale") private long scale;

  /** Its name. */
  public String getName() { return name; }

  /** What it counts. */
  public String getAsset() { return asset; }

  /** Decimal places of a minor unit. */
  public long getScale() { return scale; }
}
