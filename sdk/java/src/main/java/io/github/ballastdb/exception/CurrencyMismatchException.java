// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>currency_mismatch</code>. */
public class CurrencyMismatchException extends RefusedException {
  public CurrencyMismatchException(Problem problem, Throwable cause) { super(problem, cause); }
}
