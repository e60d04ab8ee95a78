// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The request is wrong, and the problem's field says where. */
public class InvalidRequestException extends NotDoneException {
  public InvalidRequestException(Problem problem, Throwable cause) { super(problem, cause); }
}
