// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>not_a_payment</code>. */
public class NotAPaymentException extends RefusedException {
  public NotAPaymentException(Problem problem, Throwable cause) { super(problem, cause); }
}
