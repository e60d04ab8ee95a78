// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Instant;
import java.util.Map;

/** The request of <code>getPastBalance</code>. */
public final class GetPastBalanceParams extends Params {
  private GetPastBalanceParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Long getSequence() { return get("sequence"); }
  public Instant getTime() { return get("time"); }
  public String getConsistency() { return get("consistency"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** Right after the entry of this sequence number; 0: before the first. */
    public Builder setSequence(long value) { return set("sequence", value); }

    /** At this log time: after all entries that count from this instant or an earlier one, even if they were written
     * later: see Entry.due_time. */
    public Builder setTime(Instant value) { return set("time", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    public GetPastBalanceParams build() { return new GetPastBalanceParams(fields()); }
  }
}
