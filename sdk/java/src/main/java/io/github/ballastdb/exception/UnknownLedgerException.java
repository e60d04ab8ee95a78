// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>unknown_ledger</code>. */
public class UnknownLedgerException extends RefusedException {
  public UnknownLedgerException(Problem problem, Throwable cause) { super(problem, cause); }
}
