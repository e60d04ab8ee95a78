// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>hold_in_parts</code>. */
public class HoldInPartsException extends RefusedException {
  public HoldInPartsException(Problem problem, Throwable cause) { super(problem, cause); }
}
