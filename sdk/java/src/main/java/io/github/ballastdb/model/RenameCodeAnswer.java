// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** RenameCodeResponse answers a RenameCodeRequest. */
public final class RenameCodeAnswer extends Model {
  @SerializedName("code") private NamedCode code;

  public NamedCode getCode() { return code; }
}
