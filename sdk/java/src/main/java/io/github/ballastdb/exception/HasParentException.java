// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>has_parent</code>. */
public class HasParentException extends RefusedException {
  public HasParentException(Problem problem, Throwable cause) { super(problem, cause); }
}
