// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>exceeds_debt</code>. */
public class ExceedsDebtException extends RefusedException {
  public ExceedsDebtException(Problem problem, Throwable cause) { super(problem, cause); }
}
