// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>allowance_off</code>. */
public class AllowanceOffException extends RefusedException {
  public AllowanceOffException(Problem problem, Throwable cause) { super(problem, cause); }
}
