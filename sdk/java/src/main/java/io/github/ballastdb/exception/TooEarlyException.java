// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_early</code>. */
public class TooEarlyException extends RefusedException {
  public TooEarlyException(Problem problem, Throwable cause) { super(problem, cause); }
}
