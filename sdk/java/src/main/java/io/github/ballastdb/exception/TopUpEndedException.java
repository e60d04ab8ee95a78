// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>top_up_ended</code>. */
public class TopUpEndedException extends RefusedException {
  public TopUpEndedException(Problem problem, Throwable cause) { super(problem, cause); }
}
