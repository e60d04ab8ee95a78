// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>limit_reached</code>. */
public class LimitReachedException extends RefusedException {
  public LimitReachedException(Problem problem, Throwable cause) { super(problem, cause); }
}
