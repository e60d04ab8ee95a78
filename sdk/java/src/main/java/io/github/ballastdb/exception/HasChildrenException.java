// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>has_children</code>. */
public class HasChildrenException extends RefusedException {
  public HasChildrenException(Problem problem, Throwable cause) { super(problem, cause); }
}
