// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_old</code>. */
public class TooOldException extends RefusedException {
  public TooOldException(Problem problem, Throwable cause) { super(problem, cause); }
}
