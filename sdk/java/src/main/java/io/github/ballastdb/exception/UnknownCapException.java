// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>unknown_cap</code>. */
public class UnknownCapException extends RefusedException {
  public UnknownCapException(Problem problem, Throwable cause) { super(problem, cause); }
}
