// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;

/** GetReferenceTotalResponse has the total of one reference. */
public final class GetReferenceTotalAnswer extends Model {
  @SerializedName("head") private ReportHead head;
  @SerializedName("total") private ReferenceTotal total;
  @SerializedName("state") private ReadState state;

  public ReportHead getHead() { return head; }

  public ReferenceTotal getTotal() { return total; }

  public ReadState getState() { return state; }
}
