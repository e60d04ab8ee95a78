// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>account_frozen</code>. */
public class AccountFrozenException extends RefusedException {
  public AccountFrozenException(Problem problem, Throwable cause) { super(problem, cause); }
}
