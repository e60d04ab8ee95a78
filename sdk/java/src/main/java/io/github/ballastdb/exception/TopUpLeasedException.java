// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>top_up_leased</code>. */
public class TopUpLeasedException extends RefusedException {
  public TopUpLeasedException(Problem problem, Throwable cause) { super(problem, cause); }
}
