// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>label_mismatch</code>. */
public class LabelMismatchException extends RefusedException {
  public LabelMismatchException(Problem problem, Throwable cause) { super(problem, cause); }
}
