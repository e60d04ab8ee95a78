// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>conflict</code>. */
public class ConflictException extends RefusedException {
  public ConflictException(Problem problem, Throwable cause) { super(problem, cause); }
}
