// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.math.BigDecimal;
import java.util.Map;

/** A part of a request. */
public final class AsReadParams extends Params {
  private AsReadParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(BigDecimal amount, BigDecimal price) { return new Builder().setAmount(amount).setPrice(price); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public BigDecimal getAmount() { return get("amount"); }
  public BigDecimal getPrice() { return get("price"); }
  public String getCurrency() { return get("currency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The credit. A decimal of the ledger, such as "5.00". */
    public Builder setAmount(BigDecimal value) { return set("amount", value); }

    /** What the card is charged for it. A decimal of the ledger, such as "5.00". */
    public Builder setPrice(BigDecimal value) { return set("price", value); }

    /** The currency of <code>price</code>, which has its decimals. Absent: the ledger's asset. */
    public Builder setCurrency(String value) { return set("currency", value); }

    public AsReadParams build() { return new AsReadParams(fields()); }
  }
}
