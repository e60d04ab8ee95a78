// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>version_mismatch</code>. */
public class VersionMismatchException extends RefusedException {
  public VersionMismatchException(Problem problem, Throwable cause) { super(problem, cause); }
}
