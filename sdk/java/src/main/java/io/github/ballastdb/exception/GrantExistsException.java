// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>grant_exists</code>. */
public class GrantExistsException extends RefusedException {
  public GrantExistsException(Problem problem, Throwable cause) { super(problem, cause); }
}
