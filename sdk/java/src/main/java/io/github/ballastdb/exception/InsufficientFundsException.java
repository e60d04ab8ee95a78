// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>insufficient_funds</code>. */
public class InsufficientFundsException extends RefusedException {
  public InsufficientFundsException(Problem problem, Throwable cause) { super(problem, cause); }
}
