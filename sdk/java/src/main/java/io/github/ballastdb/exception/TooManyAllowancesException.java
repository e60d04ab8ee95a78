// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_many_allowances</code>. */
public class TooManyAllowancesException extends RefusedException {
  public TooManyAllowancesException(Problem problem, Throwable cause) { super(problem, cause); }
}
