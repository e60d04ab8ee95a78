// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>restricted_credit</code>. */
public class RestrictedCreditException extends RefusedException {
  public RestrictedCreditException(Problem problem, Throwable cause) { super(problem, cause); }
}
