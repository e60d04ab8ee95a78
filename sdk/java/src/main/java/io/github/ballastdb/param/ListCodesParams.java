// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>listCodes</code>. */
public final class ListCodesParams extends Params {
  private ListCodesParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String ledger) { return new Builder().setLedger(ledger); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getLedger() { return get("ledger"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Name of the ledger. */
    public Builder setLedger(String value) { return set("ledger", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public ListCodesParams build() { return new ListCodesParams(fields()); }
  }
}
