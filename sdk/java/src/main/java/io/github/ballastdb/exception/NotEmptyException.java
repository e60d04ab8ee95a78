// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>not_empty</code>. */
public class NotEmptyException extends RefusedException {
  public NotEmptyException(Problem problem, Throwable cause) { super(problem, cause); }
}
