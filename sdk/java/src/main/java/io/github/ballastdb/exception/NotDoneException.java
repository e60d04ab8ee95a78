// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Nothing of this call took effect. An earlier call with the same id may have. */
public class NotDoneException extends BallastException {
  public NotDoneException(Problem problem, Throwable cause) { super(problem, cause); }
}
