// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>hold_expired</code>. */
public class HoldExpiredException extends RefusedException {
  public HoldExpiredException(Problem problem, Throwable cause) { super(problem, cause); }
}
