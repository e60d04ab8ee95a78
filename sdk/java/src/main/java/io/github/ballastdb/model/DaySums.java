// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;
import java.util.List;

/** DaySums are the movements of one calendar day. */
public final class DaySums extends Model {
  @SerializedName("date") private String date;
  @SerializedName("start") private Instant start;
  @SerializedName("sums") private Sums sums;
  @SerializedName("free") private Sums free;
  @SerializedName("codes") private List<CodeSums> codes = List.of();
  @SerializedName("children") private List<ChildSums> children = List.of();

  /** The date in the period's time zone, such as 2026-11-30. */
  public String getDate() { return date; }

  /** The day's first instant. */
  public Instant getStart() { return start; }

  public Sums getSums() { return sums; }

  public Sums getFree() { return free; }

  /** The movements by code, in order of code. */
  public List<CodeSums> getCodes() { return codes; }

  /** The movements by child account, in order of id. Only GetUsage has them. */
  public List<ChildSums> getChildren() { return children; }
}
