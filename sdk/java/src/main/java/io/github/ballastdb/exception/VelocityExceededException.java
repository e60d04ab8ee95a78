// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>velocity_exceeded</code>. */
public class VelocityExceededException extends RefusedException {
  public VelocityExceededException(Problem problem, Throwable cause) { super(problem, cause); }
}
