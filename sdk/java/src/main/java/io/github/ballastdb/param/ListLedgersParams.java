// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listLedgers</code>. */
public final class ListLedgersParams extends Params {
  private ListLedgersParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder() { return new Builder(); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListLedgersParams build() { return new ListLedgersParams(fields()); }
  }
}
