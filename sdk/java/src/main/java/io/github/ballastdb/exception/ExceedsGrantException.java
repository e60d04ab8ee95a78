// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>exceeds_grant</code>. */
public class ExceedsGrantException extends RefusedException {
  public ExceedsGrantException(Problem problem, Throwable cause) { super(problem, cause); }
}
