// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>hold_reserved</code>. */
public class HoldReservedException extends RefusedException {
  public HoldReservedException(Problem problem, Throwable cause) { super(problem, cause); }
}
