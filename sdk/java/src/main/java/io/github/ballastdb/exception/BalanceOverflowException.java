// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>overflow</code>. */
public class BalanceOverflowException extends RefusedException {
  public BalanceOverflowException(Problem problem, Throwable cause) { super(problem, cause); }
}
