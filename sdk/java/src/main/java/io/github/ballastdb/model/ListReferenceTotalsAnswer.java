// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** ListReferenceTotalsResponse is a page of totals. */
public final class ListReferenceTotalsAnswer extends Model {
  @SerializedName("head") private ReportHead head;
  @SerializedName("totals") private List<ReferenceTotal> totals = List.of();
  @SerializedName("next_page_token") private String nextPageToken;
  @SerializedName("state") private ReadState state;

  public ReportHead getHead() { return head; }

  /** In order of <code>used</code> less <code>refunded</code>, the largest first, and then in order of reference. */
  public List<ReferenceTotal> getTotals() { return totals; }

  /** For the next page. Empty: this was the last. */
  public String getNextPageToken() { return nextPageToken; }

  public ReadState getState() { return state; }
}
