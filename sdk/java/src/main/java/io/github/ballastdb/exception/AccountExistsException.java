// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>account_exists</code>. */
public class AccountExistsException extends RefusedException {
  public AccountExistsException(Problem problem, Throwable cause) { super(problem, cause); }
}
