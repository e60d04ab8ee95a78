// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>superseded</code>. */
public class SupersededException extends RefusedException {
  public SupersededException(Problem problem, Throwable cause) { super(problem, cause); }
}
