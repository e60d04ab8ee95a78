// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** What the call names does not exist. */
public class NotFoundException extends NotDoneException {
  public NotFoundException(Problem problem, Throwable cause) { super(problem, cause); }
}
