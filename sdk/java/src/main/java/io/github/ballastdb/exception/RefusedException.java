// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The call moved nothing, and a retry gets the same answer. See setRetryRefused. */
public class RefusedException extends BallastException {
  public RefusedException(Problem problem, Throwable cause) { super(problem, cause); }
}
