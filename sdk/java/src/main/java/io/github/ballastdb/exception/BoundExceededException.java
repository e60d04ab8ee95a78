// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>bound_exceeded</code>. */
public class BoundExceededException extends RefusedException {
  public BoundExceededException(Problem problem, Throwable cause) { super(problem, cause); }
}
