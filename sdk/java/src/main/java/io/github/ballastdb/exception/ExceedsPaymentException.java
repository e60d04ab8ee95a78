// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>exceeds_payment</code>. */
public class ExceedsPaymentException extends RefusedException {
  public ExceedsPaymentException(Problem problem, Throwable cause) { super(problem, cause); }
}
