// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>renameCode</code>. */
public final class RenameCodeParams extends Params {
  private RenameCodeParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String ledger, String name, String newName) { return new Builder().setLedger(ledger).setName(name).setNewName(newName); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getLedger() { return get("ledger"); }
  public String getName() { return get("name"); }
  public String getNewName() { return get("new_name"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Name of the ledger. */
    public Builder setLedger(String value) { return set("ledger", value); }

    /** A name that the code has or had. */
    public Builder setName(String value) { return set("name", value); }

    /** The name to show from now on: a new one, or a former name of this code. */
    public Builder setNewName(String value) { return set("new_name", value); }

    public RenameCodeParams build() { return new RenameCodeParams(fields()); }
  }
}
