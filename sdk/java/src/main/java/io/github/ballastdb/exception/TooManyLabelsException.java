// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_many_labels</code>. */
public class TooManyLabelsException extends RefusedException {
  public TooManyLabelsException(Problem problem, Throwable cause) { super(problem, cause); }
}
