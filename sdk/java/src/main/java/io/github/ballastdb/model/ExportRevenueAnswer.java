// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ExportRevenueResponse is a revenue report, or a piece of its stream. */
public final class ExportRevenueAnswer extends Model {
  @SerializedName("head") private ReportHead head;
  @SerializedName("currencies") private List<Revenue> currencies = List.of();
  @SerializedName("children_left_out") private Long childrenLeftOut;

  public ReportHead getHead() { return head; }

  /** A row for the ledger's asset, then one for each other currency with a figure, in order of code. */
  public List<Revenue> getCurrencies() { return currencies; }

  /** How many accounts with a parent the filter has picked without their customers. Revenue belongs to customers,
   * so the report leaves out what these accounts spent. Absent: none. */
  public Long getChildrenLeftOut() { return childrenLeftOut; }
}
