// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>top_up_open</code>. */
public class TopUpOpenException extends RefusedException {
  public TopUpOpenException(Problem problem, Throwable cause) { super(problem, cause); }
}
