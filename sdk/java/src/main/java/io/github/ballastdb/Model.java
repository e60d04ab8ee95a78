package io.github.ballastdb;

import java.io.Serializable;

/** An answer, or a part of one. A missing list is empty, and another missing value is null. */
public abstract class Model implements Serializable {
  private static final long serialVersionUID = -342983767787038084L;

  /** Builds an answer for a test from the JSON of the HTTP API. Any field may be left out. */
  public static <T extends Model> T fromJson(String json, Class<T> type) {
    return Json.GSON.fromJson(json, type);
  }

  /** Returns the answer as JSON. */
  @Override
  public String toString() {
    return Json.GSON.toJson(this);
  }
}
