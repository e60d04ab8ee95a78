// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.util.List;

/** CodeCaps is an account's list of caps for a set of codes. */
public final class CodeCaps extends Model {
  @SerializedName("only") private List<String> only = List.of();
  @SerializedName("caps") private List<CapUse> caps = List.of();
  @SerializedName("calendar_caps") private List<CalendarCapUse> calendarCaps = List.of();

  /** The codes, each by its name or else its number. */
  public List<String> getOnly() { return only; }

  /** Its rolling caps. */
  public List<CapUse> getCaps() { return caps; }

  /** Its caps by the calendar. */
  public List<CalendarCapUse> getCalendarCaps() { return calendarCaps; }
}
