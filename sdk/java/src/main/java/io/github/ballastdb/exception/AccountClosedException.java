// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>account_closed</code>. */
public class AccountClosedException extends RefusedException {
  public AccountClosedException(Problem problem, Throwable cause) { super(problem, cause); }
}
