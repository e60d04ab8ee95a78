// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>conflicting_terms</code>. */
public class ConflictingTermsException extends RefusedException {
  public ConflictingTermsException(Problem problem, Throwable cause) { super(problem, cause); }
}
