// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.exception;

import io.github.ballastdb.model.Problem;

/** Refused as <code>price_needed</code>. */
public class PriceNeededException extends RefusedException {
  public PriceNeededException(Problem problem, Throwable cause) { super(problem, cause); }
}
