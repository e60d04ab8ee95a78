// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>exceeds_hold</code>. */
public class ExceedsHoldException extends RefusedException {
  public ExceedsHoldException(Problem problem, Throwable cause) { super(problem, cause); }
}
