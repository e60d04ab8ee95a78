// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>same_account</code>. */
public class SameAccountException extends RefusedException {
  public SameAccountException(Problem problem, Throwable cause) { super(problem, cause); }
}
