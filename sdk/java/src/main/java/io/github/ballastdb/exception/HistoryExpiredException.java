// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** The entries that the call needs are no longer kept. */
public class HistoryExpiredException extends NotDoneException {
  public HistoryExpiredException(Problem problem, Throwable cause) { super(problem, cause); }
}
