// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>exceeds_entry</code>. */
public class ExceedsEntryException extends RefusedException {
  public ExceedsEntryException(Problem problem, Throwable cause) { super(problem, cause); }
}
