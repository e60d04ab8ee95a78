package io.github.ballastdb;

import java.io.Serializable;

/** An answer, or a part of one. A missing list is empty, and another missing value is null. */
public abstract class Model implements Serializable {
  /** Returns the answer as JSON. */
  @Override
  public String toString() {
    return Json.GSON.toJson(this);
  }
}
