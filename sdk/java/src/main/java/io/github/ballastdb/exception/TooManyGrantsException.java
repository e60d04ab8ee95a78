// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>too_many_grants</code>. */
public class TooManyGrantsException extends RefusedException {
  public TooManyGrantsException(Problem problem, Throwable cause) { super(problem, cause); }
}
