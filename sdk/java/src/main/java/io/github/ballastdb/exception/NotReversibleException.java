// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>not_reversible</code>. */
public class NotReversibleException extends RefusedException {
  public NotReversibleException(Problem problem, Throwable cause) { super(problem, cause); }
}
