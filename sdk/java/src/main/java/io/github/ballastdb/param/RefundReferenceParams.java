// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** The request of <code>refundReference</code>. */
public final class RefundReferenceParams extends Params {
  private RefundReferenceParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account, String reference) { return new Builder().setAccount(account).setReference(reference); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public String getReference() { return get("reference"); }
  public String getRefundReference() { return get("refund_reference"); }
  public String getId() { return get("id"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** Id of a customer's account. The charges of the accounts below it are refunded too. */
    public Builder setAccount(String value) { return set("account", value); }

    /** The whole reference of the charges. */
    public Builder setReference(String value) { return set("reference", value); }

    /** The caller's own reference for the entries of the refund, such as a reason. A repeat needs the same text. */
    public Builder setRefundReference(String value) { return set("refund_reference", value); }

    /** Names the change, which takes effect once. Default: a new UUIDv7. */
    public Builder setId(String value) { return set("id", value); }

    public RefundReferenceParams build() { return new RefundReferenceParams(fields()); }
  }
}
