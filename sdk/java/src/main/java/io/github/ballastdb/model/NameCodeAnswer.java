// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** NameCodeResponse answers a NameCodeRequest. */
public final class NameCodeAnswer extends Model {
  @SerializedName("code") private NamedCode code;

  public NamedCode getCode() { return code; }
}
