// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>nameCode</code>. */
public final class NameCodeParams extends Params {
  private NameCodeParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String ledger, long code, String name) { return new Builder().setLedger(ledger).setCode(code).setName(name); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getLedger() { return get("ledger"); }
  public Long getCode() { return get("code"); }
  public String getName() { return get("name"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Name of the ledger. */
    public Builder setLedger(String value) { return set("ledger", value); }

    /** The number, from 1. */
    public Builder setCode(long value) { return set("code", value); }

    /** 1 to 64 bytes: a letter, then letters, digits and the characters - _ . : / @ +. Letter case matters. */
    public Builder setName(String value) { return set("name", value); }

    public NameCodeParams build() { return new NameCodeParams(fields()); }
  }
}
