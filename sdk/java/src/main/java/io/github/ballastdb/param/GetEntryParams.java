// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>getEntry</code>. */
public final class GetEntryParams extends Params {
  private GetEntryParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(long sequence) { return new Builder().setSequence(sequence); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Long getSequence() { return get("sequence"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Its sequence number, from 1. */
    public Builder setSequence(long value) { return set("sequence", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public GetEntryParams build() { return new GetEntryParams(fields()); }
  }
}
