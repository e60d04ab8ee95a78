// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>previewReferenceRefund</code>. */
public final class PreviewReferenceRefundParams extends Params {
  private PreviewReferenceRefundParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account, String reference) { return new Builder().setAccount(account).setReference(reference); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getReference() { return get("reference"); }
  public String getId() { return get("id"); }
  public String getRefundReference() { return get("refund_reference"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Id of a customer's account. The charges of the accounts below it count too. */
    public Builder setAccount(String value) { return set("account", value); }

    /** The whole reference of the charges. */
    public Builder setReference(String value) { return set("reference", value); }

    /** The id that the real call would have. It is looked up, but not used up. Empty: a new one. */
    public Builder setId(String value) { return set("id", value); }

    /** The real call's own reference for the entries of the refund. */
    public Builder setRefundReference(String value) { return set("refund_reference", value); }

    public PreviewReferenceRefundParams build() { return new PreviewReferenceRefundParams(fields()); }
  }
}
