// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The token is missing, wrong, expired or revoked. */
public class AuthenticationException extends NotDoneException {
  public AuthenticationException(Problem problem, Throwable cause) { super(problem, cause); }
}
