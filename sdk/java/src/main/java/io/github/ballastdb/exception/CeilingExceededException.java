// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>ceiling_exceeded</code>. */
public class CeilingExceededException extends RefusedException {
  public CeilingExceededException(Problem problem, Throwable cause) { super(problem, cause); }
}
