// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** A webhook is not signed with your secret. Answer 401. */
public class InvalidSignatureException extends BallastException {
  public InvalidSignatureException(Problem problem, Throwable cause) { super(problem, cause); }
}
