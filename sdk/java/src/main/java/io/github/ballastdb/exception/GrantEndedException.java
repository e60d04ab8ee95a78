// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>grant_ended</code>. */
public class GrantEndedException extends RefusedException {
  public GrantEndedException(Problem problem, Throwable cause) { super(problem, cause); }
}
