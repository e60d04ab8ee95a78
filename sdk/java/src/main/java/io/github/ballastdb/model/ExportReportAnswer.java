// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ExportReportResponse is a piece of a report. */
public final class ExportReportAnswer extends Model {
  @SerializedName("head") private ReportHead head;
  @SerializedName("accounts") private List<AccountSums> accounts = List.of();
  @SerializedName("totals") private ReportTotals totals;

  public ReportHead getHead() { return head; }

  /** At most 1,000 rows. */
  public List<AccountSums> getAccounts() { return accounts; }

  public ReportTotals getTotals() { return totals; }
}
