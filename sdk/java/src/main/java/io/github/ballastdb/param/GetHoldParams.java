// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>getHold</code>. */
public final class GetHoldParams extends Params {
  private GetHoldParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String id) { return new Builder().setId(id); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getId() { return get("id"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Its id. */
    public Builder setId(String value) { return set("id", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public GetHoldParams build() { return new GetHoldParams(fields()); }
  }
}
