// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The change may have taken effect, or may yet. Call again with the same id. */
public class UnknownOutcomeException extends BallastException {
  public UnknownOutcomeException(Problem problem, Throwable cause) { super(problem, cause); }
}
