// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** NamedCode is a code with its names. */
public final class NamedCode extends Model {
  @SerializedName("code") private long code;
  @SerializedName("name") private String name;
  @SerializedName("former_names") private List<String> formerNames = List.of();

  /** The number that entries keep. */
  public long getCode() { return code; }

  /** The name that is shown for it. */
  public String getName() { return name; }

  /** The other names that it has had. Requests may still use them. */
  public List<String> getFormerNames() { return formerNames; }
}
