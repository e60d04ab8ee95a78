// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>already_reversed</code>. */
public class AlreadyReversedException extends RefusedException {
  public AlreadyReversedException(Problem problem, Throwable cause) { super(problem, cause); }
}
