// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>incomplete_terms</code>. */
public class IncompleteTermsException extends RefusedException {
  public IncompleteTermsException(Problem problem, Throwable cause) { super(problem, cause); }
}
