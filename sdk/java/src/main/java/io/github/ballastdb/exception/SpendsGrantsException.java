// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>spends_grants</code>. */
public class SpendsGrantsException extends RefusedException {
  public SpendsGrantsException(Problem problem, Throwable cause) { super(problem, cause); }
}
