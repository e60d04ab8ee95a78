// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>ledger_exists</code>. */
public class LedgerExistsException extends RefusedException {
  public LedgerExistsException(Problem problem, Throwable cause) { super(problem, cause); }
}
