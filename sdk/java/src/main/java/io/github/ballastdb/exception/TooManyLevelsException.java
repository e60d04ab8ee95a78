// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_many_levels</code>. */
public class TooManyLevelsException extends RefusedException {
  public TooManyLevelsException(Problem problem, Throwable cause) { super(problem, cause); }
}
