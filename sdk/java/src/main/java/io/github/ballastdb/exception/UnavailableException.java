// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** No member could serve the call in time. It is safe to call again. */
public class UnavailableException extends NotDoneException {
  public UnavailableException(Problem problem, Throwable cause) { super(problem, cause); }
}
