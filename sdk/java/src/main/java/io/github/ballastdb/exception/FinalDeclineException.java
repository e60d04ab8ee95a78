// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>final_decline</code>. */
public class FinalDeclineException extends RefusedException {
  public FinalDeclineException(Problem problem, Throwable cause) { super(problem, cause); }
}
