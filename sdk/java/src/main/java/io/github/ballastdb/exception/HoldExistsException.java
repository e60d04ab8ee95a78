// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>hold_exists</code>. */
public class HoldExistsException extends RefusedException {
  public HoldExistsException(Problem problem, Throwable cause) { super(problem, cause); }
}
