// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** GetUsageResponse has the sums of one account. */
public final class GetUsageAnswer extends Model {
  @SerializedName("head") private ReportHead head;
  @SerializedName("account") private String account;
  @SerializedName("sums") private Sums sums;
  @SerializedName("free") private Sums free;
  @SerializedName("codes") private List<CodeSums> codes = List.of();
  @SerializedName("children") private List<ChildSums> children = List.of();
  @SerializedName("days") private List<DaySums> days = List.of();
  @SerializedName("unknown_codes") private long unknownCodes;
  @SerializedName("state") private ReadState state;

  public ReportHead getHead() { return head; }

  /** Id of the account. */
  public String getAccount() { return account; }

  public Sums getSums() { return sums; }

  public Sums getFree() { return free; }

  /** The movements by code, in order of code. */
  public List<CodeSums> getCodes() { return codes; }

  /** The movements by child account, in order of id. What the account spent itself is in none. */
  public List<ChildSums> getChildren() { return children; }

  /** The movements by day, oldest first. */
  public List<DaySums> getDays() { return days; }

  /** Number of captures and reversals that count under no code, because the entry that has their code has expired. */
  public long getUnknownCodes() { return unknownCodes; }

  public ReadState getState() { return state; }
}
