// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.List;
import java.util.Map;

/** The request of <code>preview</code>. */
public final class PreviewParams extends Params {
  private PreviewParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(List<Operation> operations) { return new Builder().setOperations(operations); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public List<Operation> getOperations() { return get("operations"); }
  public String getId() { return get("id"); }
  public Boolean getRetryRefused() { return get("retry_refused"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** 1 to 1000 operations. Each sees the effects of those before it. */
    public Builder setOperations(List<Operation> value) { return set("operations", value); }

    /** Names the change, which takes effect once. Default: a new UUIDv7. */
    public Builder setId(String value) { return set("id", value); }

    /** If this id was refused before, make another attempt. */
    public Builder setRetryRefused(boolean value) { return set("retry_refused", value); }

    public PreviewParams build() { return new PreviewParams(fields()); }
  }
}
