// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>entry_expired</code>. */
public class EntryExpiredException extends RefusedException {
  public EntryExpiredException(Problem problem, Throwable cause) { super(problem, cause); }
}
