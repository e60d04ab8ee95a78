// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The token's role or ledgers do not allow the call. */
public class PermissionDeniedException extends NotDoneException {
  public PermissionDeniedException(Problem problem, Throwable cause) { super(problem, cause); }
}
