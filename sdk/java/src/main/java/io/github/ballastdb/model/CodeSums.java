// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** CodeSums are the movements with one code. */
public final class CodeSums extends Model {
  @SerializedName("code") private long code;
  @SerializedName("sums") private Sums sums;
  @SerializedName("free") private Sums free;
  @SerializedName("code_name") private String codeName;

  /** The code. 0: none. */
  public long getCode() { return code; }

  public Sums getSums() { return sums; }

  public Sums getFree() { return free; }

  /** The code's name. Empty: it has none. */
  public String getCodeName() { return codeName; }
}
