// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>daily_limit_exceeded</code>. */
public class DailyLimitExceededException extends RefusedException {
  public DailyLimitExceededException(Problem problem, Throwable cause) { super(problem, cause); }
}
