// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>unknown_top_up</code>. */
public class UnknownTopUpException extends RefusedException {
  public UnknownTopUpException(Problem problem, Throwable cause) { super(problem, cause); }
}
